# The named volume is one level above the image's own.
services:
  below:
    image: judged/store:1
    restart: always
    command: [serve, below]
    environment: {COLOUR: crimson}
    volumes: ["below:/var/lib/store"]
    x-look: rows /var/lib/store/data; rows /var/lib/store
volumes: {below: {}}
x-shows: ['below-ship\nbelow-up\nbelow-change']
