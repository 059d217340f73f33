"""Views of machines over SSH: journals of units, gateways, etcd, and the command for a session.

Deploying to machines belongs to `core.cluster`.
"""
