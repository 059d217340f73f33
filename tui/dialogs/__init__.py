"""The base classes of pages, tabs and dialogs, and the generic ones: confirmations, forms, lists and texts.

A screen for one feature belongs to the package of that feature.
"""
