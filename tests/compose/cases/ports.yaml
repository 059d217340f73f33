# One port is published under another number, one only on loopback, one is exposed, and one is not named.
services:
  doors:
    image: judged/plain:1
    restart: always
    command: [serve, doors, "8112", "8114", "8115", "8116"]
    ports: ["8113:8112", "127.0.0.1:8114:8114"]
    expose: [8115]
    x-look: "true"
  knocker:
    image: judged/plain:stable
    restart: always
    command: [serve, knocker]
    x-look: fetch doors:8112; fetch doors:8114; fetch doors:8115
x-shows: ["'port 8113': 'doors:8112'", 'doors:8114\ndoors:8115']
