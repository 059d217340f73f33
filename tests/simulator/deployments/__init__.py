"""Whole environments, deployed and operated on simulated machines."""
