"""Helpers that act on the front end's own computer, such as its files and variables.

Nothing here may touch the database, a key or a cluster: that goes through the backend.
"""
