"""Builds live trees of workloads with their pods, containers, Services and referenced objects.

The rows are defined in `core.api.live.trees`; drawing them is the console's job.
"""
