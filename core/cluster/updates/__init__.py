"""Rolling updates and upgrades of a running cluster: the order of its nodes, their drains, and the checks before.

New machines join at once and do not pass through here.
"""
