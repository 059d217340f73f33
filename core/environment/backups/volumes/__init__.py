"""The data of local claims and Docker volumes in backups: frozen and saved, or restored.

Moving volumes between machines belongs in `core.cluster.volumes` and `core.environment.docker_hosts`.
"""
