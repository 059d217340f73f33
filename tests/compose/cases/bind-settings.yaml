# A folder of settings has its subfolders and programs, and hides what the image has there.
services:
  configured:
    image: judged/plain:stable
    restart: always
    command: [serve, configured]
    volumes: ["./settings:/etc/configured:ro", "./styles:/app/themes:ro"]
    x-look: cat /etc/configured/sites/first.conf; /etc/configured/greet.sh; ls /app/themes
x-files:
  settings/sites/first.conf: "price = $5 # and ünïcode\n"
  settings/greet.sh: "#!/bin/sh\necho greetings\n"
  styles/own.css: "p {}\n"
x-prepare: chmod +x settings/greet.sh
x-shows: ['greetings\nown.css']
x-differs:
  - {targets: [host], aspect: configured sees, report: "^configured: /app/themes also has the files that the image has"}
