"""Directories of backups: written every night, thinned out, listed and verified."""
