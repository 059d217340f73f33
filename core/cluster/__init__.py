"""A Kubernetes cluster on machines: how a machine becomes a node, is kept up to date, and leaves again.

The modules here hold the context that all steps of a cluster share; `plan` puts the steps in order.
"""
