"""The status of an environment, from the database alone or probed, and notice of its changes.

Nothing here changes the environment.
"""
