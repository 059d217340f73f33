"""A Kubernetes cluster on machines: how a machine becomes a node, is updated, and is removed.

Only what all of its steps share lives at this level (context, waiting, immutable options); start at `plan`.
"""
