"""`gondolier server`: a home behind HTTPS, with logins, roles, a queue for each environment and a proxy to clusters.

It uses `core.backend` as a command does, in each caller's name; only this package imports FastAPI and uvicorn.
"""
