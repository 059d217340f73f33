"""What happens when the user chooses an action: its dialogs, its backend calls and its notices.

It knows the main screen only as `MainView`, and defines no widgets.
"""
