"""Reads and writes YAML and TOML in any usual encoding, merges documents, and explains mistakes with their lines.

It works with any pydantic model and does not import the schema.
"""
