"""Finds the data that running containers have in anonymous volumes, which their runtime deletes with them.

`core.environment.data_migration` moves it into claims.
"""
