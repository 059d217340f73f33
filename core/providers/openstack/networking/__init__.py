"""Neutron: networks, routers, ports, floating addresses, security groups and their rules.

Ports are created before their servers, so that addresses are known early.
"""
