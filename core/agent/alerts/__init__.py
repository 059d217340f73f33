"""The duty that sends alerts from machines.

A server uses its rule for when a fault is news, too.
"""
