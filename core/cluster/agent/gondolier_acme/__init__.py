"""The duty of the elected control plane to have lego order and renew certificates, and the election itself.

It needs only the standard library of Python 3.10.
"""
