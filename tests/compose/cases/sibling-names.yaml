# A sibling is reached by a name with `_`, its container's name and an alias; its port is not published.
services:
  back_end:
    image: judged/plain:stable
    restart: always
    container_name: engine-room
    networks: {default: {aliases: [api.internal]}}
    command: [serve, back_end, "8111"]
    x-look: "true"
  front-end:
    image: judged/plain:stable
    restart: always
    command: [serve, front-end]
    environment: {FIRST_ADDR: "back_end:8111", SECOND_ADDR: "engine-room:8111", THIRD_ADDR: "api.internal:8111"}
    x-look: fetch $FIRST_ADDR; fetch $SECOND_ADDR; fetch $THIRD_ADDR
x-shows: ['back_end:8111\nback_end:8111\nback_end:8111']
