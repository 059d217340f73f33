"""Reads Helm releases from the Secrets and ConfigMaps in which Helm stores them.

Nothing here changes a release: `core.operations` runs `helm` for that.
"""
