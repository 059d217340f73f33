# It does so at every path, also at one that nobody would guess.
services:
  sampler:
    image: judged/plain:stable
    restart: always
    command: [serve, sampler]
    volumes: ["samples:/opt/samples"]
    x-look: ls /opt/samples
volumes: {samples: {}}
x-shows: [first.txt]
x-differs:
  - {targets: [cluster], aspect: sampler sees, report: "claims start empty, also of an image's files"}
