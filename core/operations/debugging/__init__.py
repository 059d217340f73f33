"""Debug containers in pods, and debug pods on nodes.

Their manifests are built in `core.kube`; this package adds checks, journal entries and clean-up.
"""
