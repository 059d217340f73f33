"""Documents: text in, a valid `Environment` out, or every mistake with its file, line and field.

Start at `document`; nothing here touches a machine, a cluster or the database.
"""
