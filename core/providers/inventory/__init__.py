"""The provider `inventory`: existing machines that are adopted and later released.

It assigns hosts to machines, but never creates, powers on or deletes one.
"""
