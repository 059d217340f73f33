"""What the user of a kubeconfig may do, as access reviews tell.

The API server decides; these answers only shape what is offered.
"""
