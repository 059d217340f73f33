# A key that only root may read stays so; PostgreSQL and ssh refuse any other.
services:
  keyed:
    image: judged/plain:stable
    restart: always
    command: [serve, keyed]
    volumes: ["./tls.key:/certs/tls.key:ro"]
    x-look: stat -L -c '%u %a' /certs/tls.key; head -n 1 /certs/tls.key
x-prepare: openssl genpkey -algorithm ed25519 -out tls.key; chmod 600 tls.key
x-shows: ["0 600"]
