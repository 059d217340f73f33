"""Deploys a KubernetesPod: its workload, Services, claims, Secrets and published ports.

`steps` is the entry point and `rendering` builds the objects without I/O; raw manifests belong in `manifests`.
"""
