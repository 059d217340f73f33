# Only the images know the port at which one calls the other.
services:
  listener:
    image: judged/listener:stable
    restart: always
    command: [serve, listener]
    x-look: "true"
  caller:
    image: judged/caller:stable
    restart: always
    depends_on: [listener]
    command: [serve, caller]
    x-look: fetch $UPSTREAM
x-shows: ["listener:8150"]
