# Locked memory, without which OpenSearch does not start. The lab's machines cannot raise the limit, so it is lowered.
services:
  locker:
    image: judged/plain:stable
    restart: always
    command: [serve, locker]
    ulimits: {memlock: 32768}
    x-look: echo locks $(ulimit -l)
x-shows: [locks 32]
x-differs:
  - {aspect: locker sees, report: "^locker: left out: .*(ulimits|memlock)"}
