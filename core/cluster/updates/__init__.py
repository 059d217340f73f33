"""Rolling updates and upgrades of a running cluster: node order, drains, versions and checks beforehand.

New machines join at once, so their steps do not belong here.
"""
