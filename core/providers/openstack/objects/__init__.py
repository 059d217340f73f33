"""What all cloud objects have in common: records, names, ownership marks, listing and creation.

An object is found by its mark, never by a stored id alone.
"""
