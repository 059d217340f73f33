"""The duty of the elected control plane to have lego order and renew certificates.

A Secret, each control plane and the home have a copy of the records.
"""
