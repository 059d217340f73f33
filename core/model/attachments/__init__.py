"""The files that a document names: what a front end sends of them, how they are checked, and their stored form.

Nothing here opens a file. `core.api.local.attachments` reads them, and `core.store.attachments` keeps their content.
"""
