id: miniflux
title: Miniflux
category: Applications
tags: [docker, application, Miniflux, RSS, feeds]
description: Feed reader, with all its data in PostgreSQL
licence: Apache-2.0
# The image has no entry point and no volume (miniflux/v2, packaging/docker/alpine/Dockerfile); the variables are in
# miniflux.1, and its driver reads libpq's.
image: miniflux/miniflux:2.3.7
former_images: ["miniflux/miniflux:2.3.3"]
uses: [host, scheme, scope, password]
parameters:
  database: {kind: application, entry: postgresql, title: Database, help: a PostgreSQL for it alone}
  user: {title: User, help: name of the administrator, default: admin, pattern: "[a-z][a-z0-9_.-]{0,30}"}
application:
  env:
    BASE_URL: "${host-url}"
    DATABASE_URL: user=postgres dbname=postgres sslmode=disable
    PGHOST: {kind: connection, application: "${database}", port: 5432, part: host}
    PGPORT: {kind: connection, application: "${database}", port: 5432, part: port}
    PGPASSWORD: {kind: shared, application: "${database}", variable: POSTGRES_PASSWORD}
    RUN_MIGRATIONS: "1"
    CREATE_ADMIN: "1"
    ADMIN_USERNAME: "${user}"
    ADMIN_PASSWORD: "${password}"
  resources: {requests: {cpu: 20m, memory: 64Mi}}
  ports: [{port: 8080, scope: "${scope}", host: "${host-name}", https_only: "${host-https}"}]
  probe: {kind: http, port: 8080, path: /healthcheck, period: 5, failures: 12}
  # Replicas that start together would all migrate and create the administrator. Unlike `-migrate`, this does both
  # before it ends (internal/cli/cli.go).
  jobs: [{name: migrate, command: [miniflux, -run-cleanup-tasks], before_version: true}]
reports: [{port: 8080, text: "http://{address}/"}]
