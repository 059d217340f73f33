"""Authentication by certificates and tokens, and authorization by roles and bindings.

Nothing here reads an HTTP request.
"""
