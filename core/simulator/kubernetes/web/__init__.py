"""The Kubernetes API over HTTP: request parsing, admission and handlers.

TLS, authentication and routing are not here, but in `server`.
"""
