"""The steps of one cluster; their order is in `core.environment.order`.

Start at `cluster_steps`; each other module has one part, and daemons' desired states belong in `core.cluster.daemons`.
"""
