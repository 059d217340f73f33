"""The status of an environment, from the database alone or probed, and a watcher for its changes.

Nothing here may change the environment.
"""
