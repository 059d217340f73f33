"""The controllers: functions that compute changes from objects, and one driver that applies the changes.

Controllers read objects through a view and never write them directly.
"""
