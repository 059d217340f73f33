# A private key belongs to the user who reads it.
services:
  holder:
    image: judged/plain:stable
    restart: always
    user: "1234"
    command: [serve, holder]
    volumes: ["./tls.key:/certs/tls.key:ro"]
    x-look: stat -L -c '%u %a' /certs/tls.key; head -n 1 /certs/tls.key
x-prepare: openssl genpkey -algorithm ed25519 -out tls.key; chmod 600 tls.key; chown 1234 tls.key
x-shows: ["1234 600"]
