"""Describes objects with their events, like `kubectl describe`.

The result is plain text, and never contains the values of a Secret.
"""
