"""Tests of `core.cluster.spec`."""
