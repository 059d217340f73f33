"""The equivalents of kubectl's verbs: drain, scale, rollouts, and the dependents of a deletion.

Guardrails and the journal are applied above, in `core.operations`.
"""
