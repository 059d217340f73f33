"""A backend whose data the tests control."""
