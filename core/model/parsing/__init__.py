"""Reads and writes YAML and TOML in any usual encoding, merges documents, and explains mistakes with their lines.

It knows no field of a document.
"""
