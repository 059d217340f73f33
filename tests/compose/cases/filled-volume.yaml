# Docker copies the image's files into a new volume, which still has only one writer at a time.
services:
  themed:
    image: judged/plain:1
    restart: always
    command: [serve, themed]
    environment: {ALONE_IN: /app/themes}
    volumes: ["themes:/app/themes"]
    x-look: rows /app/themes
    x-action: true
volumes: {themes: {}}
x-shows: ['plain.css\nthemed-change']
