id: vaultwarden
title: Vaultwarden
category: Applications
tags: [docker, application, Vaultwarden, Bitwarden, passwords]
description: Password manager for Bitwarden's clients, with SQLite; needs HTTPS, and you invite its users at /admin
licence: AGPL-3.0
# /data has its database, attachments and keys (dani-garcia/vaultwarden, docker/Dockerfile.debian and .env.template).
# Browsers open the vault only over HTTPS (README.md). /alive asks the database (src/api/web.rs).
image: vaultwarden/server:1.38.0
former_images: ["vaultwarden/server:1.37.2"]
uses: [host, scheme, scope, storage, password]
application:
  env: {DOMAIN: "${host-url}", ADMIN_TOKEN: "${password}", SIGNUPS_ALLOWED: "false"}
  resources: {requests: {cpu: 20m, memory: 64Mi}}
  ports: [{port: 80, scope: "${scope}", host: "${host-name}", https_only: "${host-https}"}]
  volumes: {/data: {kind: claim, claim: "${component}-${name}", size: "${storage}"}}
  probe: {kind: http, port: 80, path: /alive, period: 5, failures: 12}
reports: [{port: 80, text: "http://{address}/admin"}]
