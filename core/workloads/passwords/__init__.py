"""Keeps the passwords in databases, and in their clients, as the document has them, whichever data they were given.

A password that cannot be changed, and data that an application would leave behind, are named losses.
"""
