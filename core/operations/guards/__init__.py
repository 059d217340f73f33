"""The check before every action on live objects: read-only mode, guardrails, rights and identity.

It only reads; the rules themselves are in `core.actions`.
"""
