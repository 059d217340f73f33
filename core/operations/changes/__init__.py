"""The timeline of recent changes, from clusters, from what earlier consoles saw, and from the journal.

Interpreting Kubernetes objects belongs to `core.kube.changes`.
"""
