"""The simulator: machines with SSH, etcd, Kubernetes and Docker, reachable only through real sockets.

Nothing here imports the product's code for machines or clusters, so the simulator can test it from outside.
"""
