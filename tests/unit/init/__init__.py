"""First documents: host keys and logins on a real sshd, addresses, layouts, and the choices in a cloud."""
