"""The interface between front ends and the backend: protocols, and the data that they exchange.

It is all that `core.cli` and `tui` know of the backend, so nothing here may talk to the database, a machine or a
cluster.
"""
