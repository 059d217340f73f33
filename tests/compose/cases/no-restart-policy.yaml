# Without `restart`, a server stays down after a reboot.
services:
  casual:
    image: judged/plain:stable
    command: [serve, casual, "8105"]
    ports: ["8105:8105"]
    x-look: "true"
x-shows: ["casual:8105"]
x-differs:
  - {phases: [reboot], aspect: "*", report: "^(casual|all services): .*restart"}
