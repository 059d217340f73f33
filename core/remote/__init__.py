"""The client of a team's server: the login, and a backend that has the server's environments beside the home's own.

Records go over its REST API. Live views stay in `core.operations`, and reach clusters through its proxy.
"""
