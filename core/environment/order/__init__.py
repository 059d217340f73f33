"""What must come before what in a run, as tables of rules; no other code makes a step wait for another.

Start at `deployment`, which reads from top to bottom; `rule` says how to read a rule, and applies the tables.
"""
