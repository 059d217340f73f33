"""The one way to read a volume: its users are frozen, and a copier follows it in passes.

Backups, the copies before a new version and moves to another machine all use it.
"""
