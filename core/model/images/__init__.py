"""What an image declares about itself, and what that means for an application's volumes.

`facts` parses its configuration, `well_known` has that of common images, and `coverage` compares it with a document.
"""
