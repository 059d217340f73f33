"""What an environment downloads, and the bundle that carries it into a closed network.

The bundle's file format is in `core.machines.bundle`.
"""
