"""Proposes a first document from existing machines or a cloud, or more machines for one, for `init` and the console.

Machines and clouds are only read; questions and findings go through the front end's callbacks.
"""
