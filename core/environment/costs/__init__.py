"""What a run costs visitors, and its wait until they are served again.

`witness` has the rules, `lookout` finds and asks the published ports, `sampling` does that steadily; the rest is pure.
"""
