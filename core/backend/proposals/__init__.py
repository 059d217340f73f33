"""Proposes a first document from existing machines or a cloud, for `gondolier init` and the console's `:new`.

Machines and clouds are only read; questions and findings go through the front end's callbacks.
"""
