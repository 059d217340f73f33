"""Turns what `docker compose config` prints into applications, and names all that is changed or left out.

Pure: `core.backend.init.compose` runs the program, reads the folder and writes the secrets.
"""
