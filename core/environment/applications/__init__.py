"""What the applications of an environment get from it: their cluster, their variables and recorded endpoints.

The steps that deploy them are in `core.workloads`.
"""
