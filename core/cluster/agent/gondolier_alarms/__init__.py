"""Alarms: the one rule for when a fault is news, which a server and the machines of an environment share.

It needs only the standard library of Python 3.10.
"""
