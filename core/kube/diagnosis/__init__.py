"""Explains why objects are not healthy, with one module of rules for each subject.

Rules are pure functions of typed objects: only `reading` and `explaining` call the API server.
"""
