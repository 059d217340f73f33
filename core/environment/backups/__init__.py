"""Exports and backups: an environment in one encrypted file, optionally with snapshots and volumes.

Their files are written, listed and read here; the run that restores one belongs in `core.environment.restore`.
"""
