"""What every HTTP client takes from this computer.

That is its proxies, logins and certificate authorities.
"""
