"""A simulated gateway: HAProxy with real listening ports, and the gateway agent.

The agent's rules are not reimplemented here: they are loaded from its files on the machine.
"""
