# A migration has ended before each version of its application starts.
services:
  schema:
    image: judged/plain:1
    command: [sh, -c, "ran schema; sleep 3; echo $$VERSION $$COLOUR >/state/schema"]
    environment: {COLOUR: crimson}
    volumes: ["schema:/state"]
    x-once: true
  shop:
    image: judged/plain:1
    restart: always
    depends_on: {schema: {condition: service_completed_successfully}}
    command: [sh, -c, "cp /state/schema /tmp/at-start; exec serve shop"]
    environment: {COLOUR: crimson}
    volumes: ["schema:/state"]
    x-look: cat /tmp/at-start
volumes: {schema: {}}
x-shows: ['version 2 indigo\n2 indigo']
