"""Performs the actions that change live objects, with a handler for each.

A handler checks no guardrail and writes no journal entry: the runner does both.
"""
