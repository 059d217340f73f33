# `.env`, `env_file`, defaults, `$$`, and which of them wins.
services:
  varied:
    image: judged/plain:stable
    restart: always
    command: [serve, varied]
    env_file: [first.env, second.env]
    environment:
      MY_REGION: ${REGION}
      MY_DEFAULT: ${ABSENT:-fallback}
      MY_PRICE: $$5 and $${REGION}
      MY_WINNER: the file
      MY_LINES: "one\ntwo"
      MY_EMPTY: ""
      MY_NUMBER: 007x
    x-look: env | grep -E '^(MY_|two)' | sort
x-files:
  .env: "REGION=north\n"
  first.env: "MY_WINNER=first\nMY_ORDER=first\nMY_QUOTED='a # b'\n"
  second.env: "MY_ORDER=second-${REGION}\n"
x-shows: [MY_ORDER=second-north, MY_WINNER=the file]
