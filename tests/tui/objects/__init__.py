"""Live objects in the console."""
