"""The parts of `core.api.home` on a server, each as calls of its REST API.

They know only the server; `core.remote.routing` chooses between them and the home's own.
"""
