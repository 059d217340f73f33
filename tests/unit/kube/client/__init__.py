"""Tests of `core.kube.client`."""
