"""Databases and their clients keep working logins, in pods and on a Docker host."""
