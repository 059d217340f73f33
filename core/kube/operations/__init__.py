"""What kubectl's verbs do to a live cluster: drain, scale, rollouts, GitOps controllers, and what a deletion takes
along.

Guardrails and the journal are applied above, in `core.operations`.
"""
