"""Everything that is done through the API server of a live cluster: tables, logs, shells, operations, diagnoses.

It runs on the front end's event loop and may use no database, key or SSH connection: `home.py` names what it asks the
backend for.
"""
