"""A cluster's conditions: the health of its nodes, etcd, network, DNS, gateways and certificates.

They are always probed, and nothing here may change the cluster.
"""
