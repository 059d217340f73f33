# Compose hands the volume that an image declares on to the next container.
services:
  bare:
    image: judged/store:1
    restart: always
    command: [serve, bare]
    environment: {COLOUR: crimson}
    x-look: rows /var/lib/store/data
x-shows: ['bare-ship\nbare-up', version 2 indigo]
