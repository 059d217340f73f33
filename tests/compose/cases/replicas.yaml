# Two replicas write to one volume. A service of a profile does not run.
services:
  twin:
    image: judged/plain:1
    restart: always
    command: [serve, twin]
    deploy: {replicas: 2}
    volumes: ["twin:/data"]
    x-look: rows /data
  debugger:
    image: judged/plain:stable
    profiles: [debug]
    command: [serve, debugger, "8118"]
    ports: ["8118:8118"]
volumes: {twin: {}}
x-shows: ["twin-up', 'version 1"]
x-differs:
  - {targets: [host], aspect: twin sees, report: "^twin: left out: all but one of 2 replicas"}
