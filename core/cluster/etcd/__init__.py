"""Operating a cluster's etcd: membership, access control, maintenance, snapshots and quorum recovery.

Its unit and configuration belong in `core.cluster.daemons.etcd`.
"""
