# The same without a tag and without data, and restarted by Kubernetes alone.
services:
  untagged:
    image: judged/moving
    restart: always
    command: [serve, untagged]
    x-look: "true"
x-shows: [version first, version after-change]
