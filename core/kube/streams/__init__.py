"""Two-way connections into pods: commands, terminals, file copies, port-forwards and debug containers.

All of them go through the API server; SSH to machines is in `core.machines`.
"""
