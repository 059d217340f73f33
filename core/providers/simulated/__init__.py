"""The provider `simulated`: machines simulated by `core.simulator` and reached over sockets, like any others.

It is the only provider that may import the simulator.
"""
