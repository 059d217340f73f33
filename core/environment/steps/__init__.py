"""The steps of an environment's clusters, pods, manifests and releases.

The kinds in `core.environment.kinds` ask for them; what concerns several kinds belongs in `core.environment.plan`.
"""
