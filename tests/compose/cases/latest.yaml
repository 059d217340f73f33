# `latest` moves in the registry after each phase, and only a pull brings it.
services:
  follower:
    image: judged/moving:latest
    restart: always
    command: [serve, follower]
    environment: {COLOUR: crimson}
    volumes: ["follower:/data"]
    x-look: rows /data
    x-action: true
volumes: {follower: {}}
x-shows: [version first indigo, version after-change]
