"""Live tables: lists and watches of several clusters and namespaces, kept as one set of rows.

Their columns are defined in `core.kube.tables`.
"""
