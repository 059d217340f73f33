"""Tests of the provider `openstack`, against a stand-in cloud."""
