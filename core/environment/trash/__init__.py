"""Moves destroyed environments and removed clusters to the home's trash, and restores them.

Only files and records are handled here; the trash's storage belongs in `core.store`.
"""
