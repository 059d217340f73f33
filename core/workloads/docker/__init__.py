"""Deploys applications to Docker hosts, one container each, over a forwarded socket and never TCP.

Installing Docker itself belongs in `core.environment`, and nothing here imports the code for Kubernetes pods.
"""
