# Compose stops a container before it starts the next, so that a folder of the machine never has two writers.
services:
  sole:
    image: judged/plain:1
    restart: always
    command: [serve, sole, "8101"]
    environment: {COLOUR: crimson, ALONE_IN: /data}
    expose: [8101]
    volumes: ["/srv/sole:/data"]
    x-look: rows /data
    x-action: true
x-shows: ['last-writer\nsole-change']
