"""Changes of whole objects: what counts as one, how it is shown and written, and how a deleted object comes back.

Undo and apply are built from these.
"""
