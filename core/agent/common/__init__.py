"""What the agent's services share: one client each for Docker and Kubernetes, one probe, one atomic write.

The rules without I/O, such as schedules and quantities, also serve the operator's computer.
"""
