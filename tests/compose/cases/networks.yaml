# A service does not reach one in another network, and an internal network publishes nothing.
services:
  inner:
    image: judged/plain:stable
    restart: always
    command: [sh, -c, "mkdir /tmp/www; echo inner >/tmp/www/index.html; trap exit TERM; httpd -f -p 8117 -h /tmp/www & wait"]
    ports: ["8117:8117"]
    networks: [inside]
  outer:
    image: judged/plain:stable
    restart: always
    command: [serve, outer]
    x-look: fetch inner:8117
networks: {inside: {internal: true}}
x-shows: [no answer]
x-differs:
  - {aspect: outer sees, report: "less strict: they share one network"}
