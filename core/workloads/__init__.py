"""Deploys the user's applications: pods, raw manifests and Helm releases in clusters, containers on Docker hosts.

The modules here are shared by all of them; nothing in this package creates machines or clusters.
"""
