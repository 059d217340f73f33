"""The Python modules that former releases documented, on top of the present ones.

Only `core.support.legacy_modules` refers to them, and nothing new is added here.
"""
