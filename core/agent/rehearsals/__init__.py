"""Starts an application on a copy of its backed-up volumes, cut off from everything.

`jobs` has the protocol, and `main` the two subcommands.
"""
