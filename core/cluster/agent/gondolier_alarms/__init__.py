"""The duty that sends alerts from machines, and the one rule for when a fault is news, which a server uses too.

It needs only the standard library of Python 3.10.
"""
