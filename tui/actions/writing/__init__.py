"""Undo, and applying manifests from files or the editor.

Each shows its differences first, and none acts on the selection.
"""
