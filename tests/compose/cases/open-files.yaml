# The limit of open files that Docker gives unasked.
services:
  opener:
    image: judged/plain:stable
    restart: always
    command: [serve, opener]
    x-look: echo soft $(ulimit -Sn) hard $(ulimit -Hn)
x-shows: [soft]
