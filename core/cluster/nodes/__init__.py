"""The lifecycle of one node: certificates, downloads, registration, readiness, replacement and removal.

Its entries in the pod network's datastore belong here too; the order of the steps belongs in `core.cluster.plan`.
"""
