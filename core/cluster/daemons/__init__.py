"""The desired files, flags and units of each daemon on a cluster's machines, and the manifests of its system objects.

One module for each daemon; the steps that apply them are in `core.cluster.plan`.
"""
