"""The backups that machines write to a bucket on a schedule: their service, their status, and how they are read.

The program that runs there is `core.agent.backups`.
"""
