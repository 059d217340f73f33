"""The service that saves a machine's etcd member and volumes to a bucket, on a schedule, with restic.

It knows neither an authority's key nor the passphrase.
"""
