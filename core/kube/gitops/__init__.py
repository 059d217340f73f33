"""Flux and Argo CD: the objects that they manage, and requests to suspend, reconcile and sync.

Their rows and columns are in `core.kube.rows` and `core.kube.tables`; Helm's own storage is in `core.kube.helm`.
"""
