"""Builds the timeline of changes in a cluster, from existing objects and from watches.

Storing it between sessions is left to `core.operations`.
"""
