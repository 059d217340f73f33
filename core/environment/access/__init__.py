"""How an environment's machines and existing clusters are reached: addresses, logins and SSH keys.

Nothing here changes them.
"""
