"""Actions in the console: their dialogs, calls and refusals."""
