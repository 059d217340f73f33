# Two services write to one volume, and a third only reads it.
# `volumes_from` has no `:ro` here, because Compose 5.5.1 ignores that, against its specification.
services:
  uploader:
    image: judged/plain:1
    restart: always
    command: [serve, uploader]
    volumes: ["uploads:/uploads"]
    x-look: rows /uploads
  resizer:
    image: judged/plain:1
    restart: always
    command: [serve, resizer]
    environment: {COLOUR: crimson}
    volumes_from: [uploader]
    x-look: rows /uploads
  gallery:
    image: judged/plain:stable
    restart: always
    command: [serve, gallery]
    volumes: ["uploads:/uploads:ro"]
    x-look: ls /uploads; touch /uploads/mine 2>/dev/null || echo read-only
volumes: {uploads: {}}
x-shows: ['resizer-up\nuploader-up\nread-only']
