"""Everything that needs only a cluster's API server: its client, live tables, logs, shells and operations.

Nothing here knows of machines, SSH or the database.
"""
