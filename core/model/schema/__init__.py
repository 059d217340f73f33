"""The fields of a document as pydantic models: clusters, pods, containers, Docker hosts, providers and their types.

Each part validates itself; checks between parts are in `core.model.checks`.
"""
