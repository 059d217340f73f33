id: forgejo
title: Forgejo
category: Development
tags: [docker, application, Forgejo, git, forge]
description: Git hosting with issues and reviews, with PostgreSQL; SSH is on port 2222
licence: GPL-3.0-or-later
# The long-term series. It runs as user 1000, and its entry point writes the variables into app.ini in the volume before
# it runs the command (forgejo/forgejo, Dockerfile.rootless and docker/rootless).
image: codeberg.org/forgejo/forgejo:15-rootless
uses: [host, scheme, scope, storage, password]
parameters:
  database: {kind: application, entry: postgresql, title: Database, help: a PostgreSQL for it alone}
  # Forgejo reserves the name `admin` (models/user/user.go).
  user: {title: User, help: "name of the administrator, not admin", default: root, pattern: "(?!admin$)[a-z][a-z0-9]{0,30}"}
application:
  # Otherwise the first visitor would install it, and become its administrator.
  command:
    - sh
    - -ec
    - |
      forgejo migrate
      administrators=`forgejo admin user list --admin`
      echo "$administrators" | grep -q '^[0-9][0-9]* ' || forgejo admin user create --admin --username "$ADMIN_USER" \
        --password "$ADMIN_PASSWORD" --email "$ADMIN_USER@localhost.localdomain" --must-change-password=false
      unset ADMIN_PASSWORD
      exec forgejo web
  env:
    ADMIN_USER: "${user}"
    ADMIN_PASSWORD: "${password}"
    FORGEJO__security__INSTALL_LOCK: "true"
    FORGEJO__security__SECRET_KEY: {kind: generated, length: 64}
    FORGEJO__service__DISABLE_REGISTRATION: "true"
    FORGEJO__server__ROOT_URL: "${host-url}"
    FORGEJO__server__DOMAIN: "${host-name}"
    FORGEJO__server__SSH_DOMAIN: "${host-name}"
    FORGEJO__database__DB_TYPE: postgres
    FORGEJO__database__HOST: {kind: connection, application: "${database}", port: 5432, part: "host:port"}
    FORGEJO__database__NAME: postgres
    FORGEJO__database__USER: postgres
    FORGEJO__database__PASSWD: {kind: shared, application: "${database}", variable: POSTGRES_PASSWORD}
  resources: {requests: {cpu: 50m, memory: 256Mi}}
  ports: [{port: 3000, scope: "${scope}", host: "${host-name}", https_only: "${host-https}"}, {port: 2222, scope: "${scope}"}]
  volumes:
    /var/lib/gitea: {kind: claim, claim: "${component}-${name}", size: "${storage}", owner: 1000}
    # Earlier images declare this volume, and 15 reads nothing there (its release notes, pull request 11098).
    /etc/gitea: {kind: temporary}
  probe: {kind: http, port: 3000, path: /api/healthz, period: 5, timeout: 5, failures: 24}
reports: [{port: 3000, text: "http://{address}/"}, {port: 2222, text: "ssh://git@{address}/"}]
