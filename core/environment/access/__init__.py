"""How an environment reaches its machines or its existing cluster: addresses, logins, SSH keys and ownership marks.

Nothing here may change a machine or a cluster.
"""
