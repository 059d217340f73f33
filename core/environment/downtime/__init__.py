"""The downtime that a run causes, and its wait until visitors are served again.

`witness` has the rules, `prober` finds and asks the published ports, `sampling` does that steadily; the rest is pure.
"""
