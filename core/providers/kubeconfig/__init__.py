"""The provider `kubeconfig`: an existing cluster, without machines.

It creates and removes nothing, and does not connect to the cluster.
"""
