# Named and anonymous volumes last.
services:
  named:
    image: judged/plain:1
    restart: always
    command: [serve, named]
    volumes: ["named:/data", /anonymous]
    x-look: rows /data; rows /anonymous
volumes: {named: {}}
x-shows: ['named-ship\nnamed-up\nnamed-change']
