"""Checks of a valid document that need more than its text: the catalogue, the settings, its files, and what is
deployed.

They run before anything is created.
"""
