"""Cinder and Octavia for the add-ons in a cluster: their login and settings.

What they leave in the cloud is cleaned up here when the cluster goes.
"""
