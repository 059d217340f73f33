"""Cinder and Octavia for the add-ons in a cluster: their login and settings.

Their remaining cloud objects are cleaned up here when the cluster is removed.
"""
