"""Evidence that visitors are served: requests along their way, packets between pods, and the hop at which they fail.

Nothing here changes a machine, and an application gets only the requests of `core.agent.common.probe`.
"""
