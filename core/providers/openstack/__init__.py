"""The provider `openstack`: servers of a project, with the network and the security groups that they need.

Start at `provider`; no other package of Gondolier calls openstacksdk.
"""
