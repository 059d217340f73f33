"""The desired files, flags and units of each daemon, and the manifests of a cluster's system objects.

There is one module per daemon; the steps that apply them belong in `core.cluster.plan`.
"""
