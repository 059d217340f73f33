"""Small utilities that every package may use: errors, redaction, retries, locks, processes and temporary files.

Nothing here knows about documents, machines or clusters, or imports another package of `core`.
"""
