"""Views of Helm releases, and of the controllers that manage an object.

Rolling back and uninstalling are operations in `core.operations.performing`.
"""
