"""What needs only an API server: tables, logs, operations and other views of live clusters, with their filters.

Nothing here may depend on a home's database, its keys or SSH.
"""
