"""Operating a cluster's etcd: members that join and leave, access control, maintenance, snapshots, quorum recovery.

Its unit and configuration are in `core.cluster.daemons.etcd`.
"""
