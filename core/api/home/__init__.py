"""What needs a home, with its database, its keys or SSH: environments, documents, runs, backups and machines.

A server could answer these calls, so they take no live objects, only data, paths and callbacks.
"""
