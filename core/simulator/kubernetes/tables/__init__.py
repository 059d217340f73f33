"""The tables of `kubectl get`: column definitions, with one module per group of kinds.

A cell is computed from its object alone, never from the object store.
"""
