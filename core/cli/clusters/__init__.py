"""The commands that inspect live clusters, or run the user's programs against them.

None of them changes an environment.
"""
