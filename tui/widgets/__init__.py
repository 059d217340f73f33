"""The widgets and text helpers that all screens use: lines, tables, tones and symbols.

Nothing here calls the backend or knows a screen.
"""
