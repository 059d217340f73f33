"""Restores from snapshots and backups, quorum recovery, and the rollback of upgrades.

Their checks and stages are here; the steps on etcd's members belong in `core.cluster.plan.restore`.
"""
