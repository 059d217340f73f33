"""The Docker engine of a simulated host: containers, images, networks, volumes and published ports.

Only `web` serves HTTP, and no process is ever started for a container.
"""
