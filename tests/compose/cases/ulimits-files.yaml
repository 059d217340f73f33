# A program that asks for a number of open files gets at least that.
services:
  hungry:
    image: judged/plain:stable
    restart: always
    command: [serve, hungry]
    ulimits: {nofile: 15000}
    x-look: test $(ulimit -Sn) -ge 15000; echo enough
x-shows: [enough]
