"""What a registry or a node's runtime says of an image, and the archives in which own images reach a machine.

Docker's side is in `core.workloads.docker`, and the step that sends archives in `core.environment.own_images`.
"""
