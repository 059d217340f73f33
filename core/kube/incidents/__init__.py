"""Reads the sections of an incident report, and the secrets that it must not contain.

The report is assembled and written above, in `core.operations`.
"""
