"""Deploys what users declare: pods and raw manifests in clusters, containers on Docker hosts.

The modules here hold what these share, such as variables and credentials.
"""
