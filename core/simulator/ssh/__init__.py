"""An SSH server for each simulated machine, with sessions and forwarded connections.

Commands are passed to the shell; none is interpreted here.
"""
