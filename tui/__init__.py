"""The console: a Textual application on top of `core.api`.

It holds no logic of clusters or runs, and `core` never imports it.
"""
