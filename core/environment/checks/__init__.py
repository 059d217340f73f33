"""Checks that need more than a document's text: the catalogue, the settings, referenced files, and what is deployed.

They run before anything is created, and may not write.
"""
