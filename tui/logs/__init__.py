"""The log view: its buffer, search, formatting and widgets.

It receives records from the backend and opens no stream itself.
"""
