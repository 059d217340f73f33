"""Explains why objects are not healthy: rules are pure functions over typed objects, one module for each subject."""
