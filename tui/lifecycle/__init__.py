"""The pages for backups, the trash, and a server's tasks, plans and tokens.

They start no orders themselves: `tui.actions.lifecycle` passes them callbacks for that.
"""
