"""Tests of `core.kube.logs`."""
