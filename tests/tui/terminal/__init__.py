"""The terminal, the editor and the browser."""
