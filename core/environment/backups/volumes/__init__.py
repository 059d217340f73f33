"""The data of local claims and Docker volumes in backups: read while it stands still, and put back."""
