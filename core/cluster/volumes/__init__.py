"""Node-local volumes: where their data is, and how it moves to another node.

The disks are the source of truth, so nothing here may trust a PersistentVolume about where its data is.
"""
