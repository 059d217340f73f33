# A service first starts when the one that it needs is healthy, which is later than when that one listens.
services:
  slow:
    image: judged/plain:stable
    restart: always
    command: [sh, -c, "(sleep 10; echo warm >/tmp/8106/index.html) & exec serve slow 8106"]
    expose: [8106]
    healthcheck: {test: [CMD, grep, -q, warm, /tmp/8106/index.html], interval: 5s, retries: 20}
    x-look: "true"
  eager:
    image: judged/plain:stable
    restart: always
    depends_on: {slow: {condition: service_healthy}}
    command: [sh, -c, "[ -e /state/first ] || fetch slow:8106 >/state/first; exec serve eager"]
    volumes: ["eager:/state"]
    x-look: cat /state/first
volumes: {eager: {}}
x-shows: [warm]
