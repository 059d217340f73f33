"""Plans and runs in the foreground and background, with the consent that they need and their history.

The steps themselves are in `core.environment`.
"""
