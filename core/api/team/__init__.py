"""The interface for a team's server: logins, tokens, stored plans and tasks.

Its dataclasses are also the bodies of the server's answers, so a change to one changes the REST API.
"""
