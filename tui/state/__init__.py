"""What the console knows: statuses, contexts, permissions, available actions and parsed commands.

It contains no widgets, so it is tested without an app.
"""
