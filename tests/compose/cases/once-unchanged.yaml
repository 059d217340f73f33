# Each `up` runs an ended service again, also if nothing has changed.
services:
  bucket:
    image: judged/plain:stable
    restart: always
    command: [serve, bucket, "8103"]
    expose: [8103]
    x-look: "true"
  make-bucket:
    image: judged/plain:stable
    restart: "no"
    depends_on: [bucket]
    entrypoint: [sh, -c, "ran make-bucket"]
    environment: {BUCKET: pictures}
    x-once: true
x-shows: ["'make-bucket ran': 1"]
x-differs:
  - {phases: [change, ship], aspect: make-bucket ran, value: 0, report: "^make-bucket: .*(runs once|each new version)"}
