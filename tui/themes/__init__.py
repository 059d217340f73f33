"""Loads, validates and saves themes, and reads the console's preferences.

The shipped theme files are in the top-level package `themes`.
"""
