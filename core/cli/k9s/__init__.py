"""`gondolier k9s`: converts the configuration of k9s to settings, and names what cannot be converted.

The formats are those of derailed/k9s, internal/config; each module names its source.
"""
