"""Encryption of Secrets in etcd: which keys a snapshot or a control plane needs, and re-encryption with a new key.

The keys themselves are in `core.cluster.spec.keyring`.
"""
