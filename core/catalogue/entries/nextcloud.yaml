id: nextcloud
title: Nextcloud
category: Applications
tags: [docker, application, Nextcloud, files, calendar]
description: Files, calendars and contacts, with PostgreSQL; upgrade it one major version at a time
licence: AGPL-3.0
# Its start script installs it from these variables, and upgrades the volume (nextcloud/docker, docker-entrypoint.sh;
# README.md, "Using the image behind a reverse proxy").
image: nextcloud:34-apache
uses: [host, scheme, scope, storage, password]
parameters:
  database: {kind: application, entry: postgresql, title: Database, help: a PostgreSQL for it alone}
  user: {title: User, help: name of the administrator, default: admin, pattern: "[a-z][a-z0-9_.-]{0,30}"}
application:
  env:
    NEXTCLOUD_ADMIN_USER: "${user}"
    NEXTCLOUD_ADMIN_PASSWORD: "${password}"
    # The list is read only once, and addresses change. With OVERWRITEHOST, Nextcloud ignores it, and all links have that
    # name (nextcloud/server, lib/private/Security/TrustedDomainHelper.php).
    NEXTCLOUD_TRUSTED_DOMAINS: "*"
    OVERWRITEHOST: "${host-name}"
    OVERWRITEPROTOCOL: "${host-scheme}"
    OVERWRITECLIURL: "${host-url}"
    POSTGRES_HOST: {kind: connection, application: "${database}", port: 5432, part: "host:port"}
    POSTGRES_DB: nextcloud
    POSTGRES_USER: postgres
    POSTGRES_PASSWORD: {kind: shared, application: "${database}", variable: POSTGRES_PASSWORD}
    # The installation copies the database's address into config.php; this overrides it (lib/private/Config.php).
    NC_dbhost: $(POSTGRES_HOST)
  files:
    # After an interrupted installation, the start script would let the first visitor become the administrator.
    /docker-entrypoint-hooks.d/before-starting/installed.sh:
      mode: "0755"
      content: |
        #!/bin/sh
        php -r '@include "/var/www/html/config/config.php"; exit(empty($CONFIG["installed"]) ? 1 : 0);' && exit
        echo "The installation was interrupted: remove /var/www/html/version.php to repeat it." >&2
        exit 1
  resources: {requests: {cpu: 100m, memory: 256Mi}}
  ports: [{port: 80, scope: "${scope}", host: "${host-name}", https_only: "${host-https}"}]
  volumes: {/var/www/html: {kind: claim, claim: "${component}-${name}", size: "${storage}"}}
  probe: {kind: http, port: 80, path: /status.php, timeout: 5, failures: 30}
  # What the image's crontab has (Dockerfile-debian.template).
  jobs:
    - name: cron
      schedule: "*/5 * * * *"
      command: [su, -p, www-data, -s, /bin/sh, -c, php -f /var/www/html/cron.php]
reports: [{port: 80, text: "http://{address}/"}]
