"""Diagnoses and incident reports, with evidence from logs and from a node's machine.

Nothing here changes a cluster.
"""
