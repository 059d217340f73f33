"""Deploys a KubernetesPod: its workload, Services, claims, settings and published ports.

Start at `steps`; `manifest` builds the objects without I/O.
"""
