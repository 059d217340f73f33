"""The right pane of the main screen: tabs with details of the selected line.

Each tab imports its own modules only when it is opened.
"""
