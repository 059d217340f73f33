"""The simulated pod networks, Calico and Flannel: their keys in etcd, routes to pods and Services, and DNS.

Nothing here opens a real socket.
"""
