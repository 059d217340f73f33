"""Documents and drafts, the catalogue's additions to them, and the choices for forms.

Nothing here touches a machine.
"""
