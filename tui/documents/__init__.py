"""The forms that edit a document, add from the catalogue and resolve conflicts.

Their fields and validation come from the models, and are never repeated here.
"""
