"""The controllers that create pods: Deployments, ReplicaSets, StatefulSets, DaemonSets, Jobs and CronJobs.

Each is a pure function from objects to changes.
"""
