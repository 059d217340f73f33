"""The steps of an environment's runs, and the checks before them.

Start at `graph`; their order is in `core.environment.order`, and the steps within one cluster in `core.cluster.plan`.
"""
