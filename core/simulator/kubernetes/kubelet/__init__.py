"""The kubelets: they manage nodes and their pods, with one event loop task for all kubelets of a cluster.

No process is ever started: a container's behaviour and log are derived from its image and command.
"""
