"""Where machines come from: the provider interface, ownership marks, and a subpackage for each provider.

No provider imports another, and none installs Kubernetes or Docker.
"""
