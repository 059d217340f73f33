"""The graph of a cluster's steps: its phases and their dependencies.

Start at `graph`; each other module adds one part, and the desired state of daemons belongs in `core.cluster.daemons`.
"""
