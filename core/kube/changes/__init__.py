"""Finds out what changed in a cluster, from the objects that exist and from watching them."""
