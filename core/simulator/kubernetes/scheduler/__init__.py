"""The scheduler: finds the best node for each pod, or explains why no node fits.

Filters and scoring are pure functions; only the loop writes objects.
"""
