"""Undo: objects are kept as they were before an action, and put back if nobody has changed them since.

The records are the user's own, in the home; taking one back passes the same checks as any other action.
"""
