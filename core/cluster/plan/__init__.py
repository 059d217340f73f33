"""The graph of a cluster's steps: which phases there are, and what each one waits for.

Start at `graph`; the other modules each add one part of it.
"""
