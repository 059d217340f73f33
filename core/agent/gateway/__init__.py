"""The service that publishes a cluster's Services on a gateway: TCP ports by HAProxy, UDP ports by nftables.

Pods come and go through HAProxy's socket without a reload, and while the API is away the last good configuration stays.
"""
