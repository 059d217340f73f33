"""Input and output outside the widgets: drivers, key order, external programs, saved files and the browser.

It knows nothing of the screens.
"""
