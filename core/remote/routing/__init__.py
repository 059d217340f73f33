"""Sends each call to the home if that has the environment, and otherwise to the server.

A part routes every method of its protocol unless it names one as joined or local, so none falls back to the home.
Lists have both. While the server is away, they keep what it last said, and the home's own environments work as ever.
"""
