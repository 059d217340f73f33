# Without `restart`, a service that ends is not started again. Its name does not say that it ends.
services:
  shelf:
    image: judged/plain:stable
    restart: always
    command: [serve, shelf, "8102"]
    expose: [8102]
    x-look: "true"
  sample-data:
    image: judged/plain:1
    depends_on: [shelf]
    command: [sh, -c, "ran sample-data; echo dropping and loading all tables"]
    environment: {COLOUR: crimson}
    x-once: true
x-shows: ["'sample-data ran': 1"]
