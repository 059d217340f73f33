"""A cluster's conditions: whether its nodes, etcd, DNS, gateways and certificates are sound.

They are always probed, and nothing here changes the cluster.
"""
