"""The command line: arguments, questions, printing and exit codes.

It knows the backend only through `core.api`, and prints only through `output.py`.
"""
