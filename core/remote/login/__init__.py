"""The home's login to a server: its file, the flows at an identity provider, and its renewal.

All of it blocks and uses only the standard library's HTTP, so that completion and kubectl's plug-in start quickly.
"""
