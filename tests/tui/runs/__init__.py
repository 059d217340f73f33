"""Plans, runs and the journal in the console."""
