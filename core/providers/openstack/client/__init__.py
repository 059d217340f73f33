"""The connection to a cloud: clouds.yaml, logins, calls in threads, and the translation of its errors.

It knows nothing of environments.
"""
