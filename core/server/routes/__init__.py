"""The REST API, with one module for each subject; its description is generated from these functions.

A route names the action that its caller must be allowed, and leaves the work to the backend or to a task.
"""
