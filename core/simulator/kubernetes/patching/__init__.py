"""JSON patch, merge patch, strategic merge patch and server-side apply.

All functions are pure: nothing here reads or writes the object store.
"""
