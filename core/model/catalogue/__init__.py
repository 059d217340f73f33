"""The model of catalogue entries, and their expansion into the applications of a document.

The entries themselves are in `core.catalogue`.
"""
