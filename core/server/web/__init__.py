"""What all requests pass through: the gate with its login and limits, the shape of errors, and open streams.

Routes and the proxy build on it; it knows none of them.
"""
