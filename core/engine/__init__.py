"""Runs a graph of steps: probes, applies, retries, records each step in the journal and publishes events.

It knows nothing about what the steps do, so no code for machines, clouds or Kubernetes belongs here.
"""
