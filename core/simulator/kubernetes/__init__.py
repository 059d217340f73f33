"""Simulated Kubernetes: the object store, the API server, the controllers, the scheduler and the kubelets.

Nothing here knows of etcd, systemd units or the world; `programs` connects these components to machines.
"""
