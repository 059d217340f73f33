# `on-failure` does not restart a service that has succeeded.
services:
  library:
    image: judged/plain:stable
    restart: always
    command: [serve, library, "8104"]
    expose: [8104]
    x-look: "true"
  load-books:
    image: judged/plain:1
    restart: on-failure
    depends_on: [library]
    command: [sh, -c, "ran load-books && cp -r /opt/samples /tmp"]
    environment: {COLOUR: crimson}
    x-once: true
x-shows: ["'load-books ran': 1"]
