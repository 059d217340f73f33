"""Two-way connections into pods: commands, terminals, file copies, port-forwards and debug containers.

All of them run over the API server's WebSockets.
"""
