"""Validation of objects: schemas define the types of fields, rules check their values.

Checks that need other objects belong to admission, in `web`.
"""
