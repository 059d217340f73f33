"""Simulated etcd: membership, leadership, access control, keys, snapshots and `etcdctl`.

Nothing here opens a socket or imports the simulated machines.
"""
