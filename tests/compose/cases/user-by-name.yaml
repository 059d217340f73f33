# Only the image knows the number of this user.
services:
  by-name:
    image: judged/plain:stable
    restart: always
    user: keeper
    command: [serve, by-name]
    x-look: id -u
x-shows: ["1234"]
x-differs:
  - {targets: [cluster], aspect: by-name sees, report: "^by-name: left out: `user: keeper`"}
