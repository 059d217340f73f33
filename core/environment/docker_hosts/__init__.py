"""The Docker hosts of an environment: their steps, status, actions and the moves of their volumes.

Their containers are in `core.workloads.docker`.
"""
