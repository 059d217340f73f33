"""The Ingresses that publish host names.

It has their manifests, and the refusal of those that would serve too much.
"""
