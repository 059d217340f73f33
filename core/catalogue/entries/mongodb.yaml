id: mongodb
title: MongoDB
category: Databases
tags: [Docker, MongoDB, documents]
description: Document database, user `root`; needs a processor with AVX or ARMv8.2
licence: SSPL-1.0
# Its start script creates the user once, listening only on loopback (docker-library/mongo, 7.0/docker-entrypoint.sh).
# Not version 8, which does not start on Linux 6.19 to 7.0.13, as in Ubuntu 26.04 (docker-library/mongo, issue 765).
# From version 5 on, older processors, such as the Raspberry Pi 4's, do not run it (there, issues 485 and 510).
image: mongo:7.0
former_images: ["mongo:8.0"]
uses: [scope, storage, password]
application:
  env: {MONGO_INITDB_ROOT_USERNAME: root, MONGO_INITDB_ROOT_PASSWORD: "${password}"}
  resources: {requests: {cpu: 50m, memory: 256Mi}}
  ports: [{port: 27017, scope: "${scope}"}]
  volumes:
    /data/db: {kind: claim, claim: "${component}-${name}", size: "${storage}"}
    # Only the configuration server of a sharded cluster writes here.
    /data/configdb: {kind: temporary}
  probe: {kind: tcp, port: 27017, failures: 12}
reports: [{port: 27017, text: "mongodb://{address}/"}]
