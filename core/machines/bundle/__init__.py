"""Bundles: one file with the programs, images and packages of a deployment, for air-gapped networks.

This package reads and writes their contents; `core.environment.bundles` decides what an environment needs.
"""
