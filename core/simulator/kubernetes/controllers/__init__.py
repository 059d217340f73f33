"""The controllers: functions that compute changes from objects, and one driver that applies the changes.

A reconcile function reads objects through a view and never writes them itself.
"""
