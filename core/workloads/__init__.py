"""Deploys the user's applications: pods and raw manifests in clusters, containers on Docker hosts.

The modules here are shared by these three; nothing in this package creates machines or clusters.
"""
