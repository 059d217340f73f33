id: influxdb
title: InfluxDB
category: Databases
tags: [docker, application, InfluxDB, time series]
description: Time series database with a web interface
licence: MIT
# Its start script reads these variables while there is no database (influxdata/influxdata-docker,
# influxdb/2.9/entrypoint.sh).
image: influxdb:2.9
former_images: ["influxdb:2.7"]
predecessor: tutum/influxdb
note: Uses the publisher's image instead of tutum's; since version 2, web interface and API share one port
uses: [scope, storage, password]
parameters:
  bucket: {title: Bucket, help: name of the initial bucket, default: metrics, pattern: "[A-Za-z0-9_-]{1,60}"}
  organization: {title: Organization, help: owner of the bucket, default: lab, pattern: "[A-Za-z0-9_-]{1,60}"}
  user: {title: User, help: name of the administrator, default: admin, pattern: "[a-z][a-z0-9_.-]{0,30}"}
application:
  env:
    DOCKER_INFLUXDB_INIT_MODE: setup
    DOCKER_INFLUXDB_INIT_USERNAME: "${user}"
    DOCKER_INFLUXDB_INIT_PASSWORD: "${password}"
    DOCKER_INFLUXDB_INIT_ORG: "${organization}"
    DOCKER_INFLUXDB_INIT_BUCKET: "${bucket}"
    DOCKER_INFLUXDB_INIT_ADMIN_TOKEN: {kind: generated, length: 48}
  resources: {requests: {cpu: 50m, memory: 128Mi}}
  ports: [{port: 8086, scope: "${scope}"}]
  volumes:
    /var/lib/influxdb2: {kind: claim, claim: "${component}-${name}", size: "${storage}"}
    # The first start writes a profile for the client `influx` here; its token is in the variable.
    /etc/influxdb2: {kind: temporary}
  probe: {kind: http, port: 8086, path: /health, failures: 12}
reports: [{port: 8086, text: "http://{address}/"}]
