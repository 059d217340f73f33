"""Compares objects, without I/O."""
