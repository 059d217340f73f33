"""The commands that maintain, back up, restore and move environments.

They get passphrases and confirmations; the backend reads and writes the files.
"""
