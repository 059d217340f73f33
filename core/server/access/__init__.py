"""Who a caller is, and what callers and their documents may do.

The rules are pure; only `identity_tokens` asks anybody, namely providers for their keys.
"""
