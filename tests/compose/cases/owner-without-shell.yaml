# The owners of a volume and a key, in an image whose command does not show that it has a shell.
services:
  opaque:
    image: judged/opaque:stable
    restart: always
    user: "1234"
    command: [serve, opaque]
    volumes: ["opaque:/var/lib/keeper", "./tls.key:/certs/tls.key:ro"]
    x-look: stat -L -c %u /var/lib/keeper /certs/tls.key; rows /var/lib/keeper
volumes: {opaque: {}}
x-prepare: openssl genpkey -algorithm ed25519 -out tls.key; chmod 600 tls.key; chown 1234 tls.key
x-shows: ['1234\n1234']
x-differs:
  - targets: [cluster]
    aspect: opaque sees
    report: "(?s)^opaque: less strict: .*tls.key.*^opaque: /var/lib/keeper belongs to root"
