"""Plans, runs in progress, past runs and the journal.

It displays events and records; the engine runs in another process.
"""
