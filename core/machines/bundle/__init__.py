"""Bundles: one file with the programs, images and packages of a deployment, for networks without a way out."""
