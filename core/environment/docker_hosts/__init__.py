"""The Docker hosts of an environment: their engines, steps, status, actions and volume moves.

Their containers belong in `core.workloads.docker`.
"""
