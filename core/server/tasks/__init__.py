"""Plans and tasks: from a document that was sent, through the queue, to a process of its own.

The server only starts and watches those processes, so they outlive it.
"""
