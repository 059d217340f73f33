"""Exports and backups: an environment in one encrypted file, optionally with snapshots and volumes.

Going back to one is in `core.environment.restore`.
"""
