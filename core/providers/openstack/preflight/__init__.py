"""Checks a plan against a cloud before anything is created: flavors, images, quotas and support for marks.

`queries` asks the cloud, and `checks` evaluates the answers.
"""
