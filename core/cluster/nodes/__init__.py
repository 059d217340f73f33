"""The life of one node: its certificates and downloads, readiness, replacement and removal.

Its records in the pod network's datastore are kept here, too.
"""
