"""What front ends may rely on, checked against every implementation of `core.api`."""
