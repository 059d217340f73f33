"""Published ports, endpoints, and the connections between applications.

All of it is computed from a declaration, without I/O.
"""
