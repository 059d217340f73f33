"""Configures a Linux machine over SSH: gathers its facts, compares them with a desired state, applies the difference.

What that state is, for Kubernetes or Docker, is decided by higher packages; creating machines belongs in `providers`.
"""
