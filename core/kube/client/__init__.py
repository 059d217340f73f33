"""The client of the Kubernetes API: kubeconfigs, logins, TLS, requests, watches, selectors and errors.

It knows paths and JSON, but nothing about what a kind means.
"""
