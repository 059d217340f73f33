"""What an environment downloads, and the bundle that carries it into an air-gapped network.

The bundle's file format belongs in `core.machines.bundle`.
"""
