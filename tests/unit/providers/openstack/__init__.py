"""Tests of the provider `openstack`, against a fake cloud."""
