id: redis-replica
title: Redis replica
category: Databases
tags: [docker, application, Redis, key-value]
description: Read-only replica of a Redis
licence: AGPL-3.0, RSALv2 or SSPLv1
# Its start script runs a shell as it is: as root, and without the bundled modules (redis/docker-library-redis,
# debian/docker-entrypoint.sh).
image: redis:8.2
listed: false
uses: [scope]
parameters:
  master: {kind: application, entry: redis, title: Master, help: the Redis to replicate}
application:
  command:
    - sh
    - -c
    - >-
      printf 'replicaof %s %s\nmasterauth %s\nrequirepass %s\n' "$MASTER_HOST" "$MASTER_PORT" "$REDIS_PASSWORD"
      "$REDIS_PASSWORD" | exec redis-server -
  env:
    MASTER_HOST: {kind: connection, application: "${master}", port: 6379, part: host}
    MASTER_PORT: {kind: connection, application: "${master}", port: 6379, part: port}
    REDIS_PASSWORD: {kind: shared, application: "${master}", variable: REDIS_PASSWORD}
  resources: {requests: {cpu: 10m, memory: 32Mi}}
  ports: [{port: 6379, scope: "${scope}"}]
  # It gets all data from its master at each start.
  volumes: {/data: {kind: temporary}}
  probe: {kind: tcp, port: 6379, period: 5}
reports: [{port: 6379, text: "redis://{address}"}]
