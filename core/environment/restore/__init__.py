"""The way back to a snapshot: what is checked before, and the run that takes it."""
