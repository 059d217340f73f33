"""The graph of an environment's steps: its clusters, Docker hosts and pods, and the removal of what left the document.

Start at `graph`; the steps within one cluster belong in `core.cluster.plan`.
"""
