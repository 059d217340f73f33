"""Asks the API server what the user of a kubeconfig is authorized to do.

Nothing is enforced here: the results only decide which actions are offered.
"""
