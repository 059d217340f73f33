"""Reads and edits objects of any kind: discovery, YAML, relations and events.

Changes that follow the rules of one kind are in `core.kube.operations`.
"""
