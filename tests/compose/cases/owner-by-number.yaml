# The same for a user that the file names.
services:
  numbered:
    image: judged/plain:stable
    restart: always
    user: "1234:1234"
    command: [serve, numbered]
    volumes: ["numbered:/var/lib/keeper"]
    x-look: id -u; id -g; chmod 700 /var/lib/keeper; stat -c '%u %a' /var/lib/keeper; rows /var/lib/keeper
volumes: {numbered: {}}
x-shows: ["1234 700"]
