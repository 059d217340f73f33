"""Nova: servers with their user data, boot volumes and server groups.

`infrastructure` creates what they need beforehand.
"""
