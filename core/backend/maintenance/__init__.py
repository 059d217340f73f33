"""Maintenance of a home: backups, restores, exports, key rotation, the trash, bundles, orphans and versions.

Only commands use it, so the console must not have to import it.
"""
