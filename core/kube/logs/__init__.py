"""The logs of containers: read, followed across restarts and lost connections, and merged by time.

Severity and fields are parsed only for lines that are shown.
"""
