"""Requests along the way of visitors, and the hop at which they fail."""
