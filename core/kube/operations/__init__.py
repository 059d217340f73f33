"""What kubectl's verbs do to a live cluster: drain, scale, rollouts, and the dependents of a deletion.

Guardrails and the journal are applied above, in `core.operations`.
"""
