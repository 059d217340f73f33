"""The commands that run a server, log in to one, and exist only with one.

All other commands work on a server's environments as they do on the home's own.
"""
