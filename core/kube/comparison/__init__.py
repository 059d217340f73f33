"""Compares objects field by field, ignoring what only the server sets.

These are pure functions: nothing here does I/O.
"""
