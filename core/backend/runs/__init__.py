"""Plans and runs in the foreground and background, with the consent that they need and their history.

A server's tasks also use its `runner`. The steps themselves are in `core.environment`.
"""
