"""Documents, drafts and the catalogue in the console."""
