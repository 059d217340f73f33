"""SSH access to machines: routes, logins, commands, file transfers and forwarded sockets.

Nothing here decides what a machine should look like, and asyncssh is only imported for the first connection.
"""
