"""The engine's HTTP API on a unix socket, for Docker's clients.

Handlers translate requests into calls of the engine, and store nothing on the machine themselves.
"""
