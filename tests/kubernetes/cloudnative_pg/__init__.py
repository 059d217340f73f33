"""CloudNativePG as its makers publish it, under writes, on a cluster with the firewall and WireGuard.

Each file is a suite with machines of its own, and one story: each test finds the cluster as the one before left it.
"""
