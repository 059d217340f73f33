"""The actions that back up, restore, maintain and move environments.

Each action asks for the arguments of its command, and most then start an order.
"""
