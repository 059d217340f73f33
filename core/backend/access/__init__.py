"""Access to the clusters and machines of environments with the home's keys: API clients, tunnels and kubeconfigs.

What is done with that access is in `core.operations` and `core.backend.machines`.
"""
