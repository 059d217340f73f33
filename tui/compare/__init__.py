"""The screens that compare two objects or two namespaces.

The backend finds the differences; this package only aligns and displays them.
"""
