# A new volume belongs to the image's user, who may change its mode, as PostgreSQL does.
services:
  owned:
    image: judged/keeper:1
    restart: always
    command: [serve, owned]
    volumes: ["owned:/var/lib/keeper"]
    x-look: id -u; chmod 700 /var/lib/keeper; stat -c '%u %a' /var/lib/keeper; rows /var/lib/keeper
volumes: {owned: {}}
x-shows: ["1234 700"]
