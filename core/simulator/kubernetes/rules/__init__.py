"""Validation of objects: schemas define the types of fields, rules check their values."""
