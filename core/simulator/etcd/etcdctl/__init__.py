"""The simulated `etcdctl`: flags, commands and output formats.

The rules of membership and access control are etcd's, and are not repeated here.
"""
