"""The program that saves a machine's etcd member and volumes to a bucket, on a schedule, with restic.

It needs only the standard library of Python 3.10, and knows neither an authority's key nor the passphrase.
"""
