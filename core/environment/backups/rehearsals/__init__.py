"""Rehearsed restores on the operator's side: one on request, and the condition about the last ones.

The work is done on the machines, by `core.agent.rehearsals`.
"""
