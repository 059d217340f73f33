"""The proxy to the API of each cluster, which impersonates the caller with a certificate that can do nothing else.

The cluster's RBAC decides; read-only mode and the journal are enforced here.
"""
