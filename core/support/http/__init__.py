"""What every HTTP client takes from this computer: its proxies, logins and certificate authorities."""
