"""The programs that the systemd units of simulated machines run.

Machines import every module here by name, and each registers its programs; the simulated logic lives in lower packages.
"""
