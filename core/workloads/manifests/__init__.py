"""Raw manifests: applied in dependency order, tracked in an inventory in the cluster, and pruned when undeclared.

Objects that are generated from a KubernetesPod belong in `pods`.
"""
