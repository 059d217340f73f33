"""What a cluster should be: its machines, versions, images, etcd voters, certificates and keys.

Nothing here connects to a machine or an API server.
"""
