"""Helm's releases, read from where Helm itself keeps them."""
