"""The program that runs on machines: one zipapp, whose subcommands are the services and what Gondolier runs on request.

It needs only the standard library of Python 3.10, and imports nothing else of `core`.
"""
