# Compose reads the override unasked. It closes a port, and adds the volume.
services:
  admin:
    image: judged/plain:stable
    restart: always
    command: [serve, admin, "8107"]
    ports: ["8107:8107"]
    x-look: mkdir -p /data; rows /data
x-files:
  compose.override.yaml: |
    services:
      admin:
        ports: !override ["127.0.0.1:8107:8107"]
        volumes: ["admin:/data"]
    volumes: {admin: {}}
x-shows: ['admin-ship\nadmin-up']
