"""Reads the machines in the JSON that OpenTofu, Terraform and Ansible print.

All of it is pure, and no message repeats a value of a field that is not used: a listing may contain secrets.
"""
