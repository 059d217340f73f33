"""The commands and scripts that a simulated machine supports; all others are refused.

The shell imports every module here by name, and each registers its commands; no other package may import them.
"""
