"""The inputs of an environment's applications: their cluster, their variables and recorded endpoints.

The steps that deploy them are in `core.workloads`.
"""
