"""The jobs of a Docker host's applications: each run is a container, which also keeps its result and its log.

`core.agent.jobs` has what the machine needs to start and stop runs by itself.
"""
