"""Encryption of Secrets in etcd: the keys that a snapshot or a control plane needs, and re-encryption.

Storing the keys belongs in `core.cluster.spec.keyring`.
"""
