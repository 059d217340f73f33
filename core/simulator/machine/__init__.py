"""A simulated machine: its systemd units, journal, packages and kernel.

Programs and commands are found by name at run time, and none is implemented here.
"""
