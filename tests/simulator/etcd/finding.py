"""Finds a simulated etcd cluster by one of its machines."""


def cluster_at(world, machine):
    """The cluster with a running member on a machine, with or without quorum."""
    return next((cluster for cluster in world.etcd_clusters.values() if cluster.at(machine.address) is not None), None)
