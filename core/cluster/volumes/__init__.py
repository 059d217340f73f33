"""Volumes whose data is on one node's disk: where it is, and how it moves to another node.

The disks decide where the data is, whatever the PersistentVolumes say.
"""
