"""Finds contradictions between parts of a document that are valid on their own.

One module for each subject; `declaration` runs those that need nothing but the document.
"""
