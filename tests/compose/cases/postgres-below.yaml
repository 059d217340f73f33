# PostgreSQL keeps its rows in a volume one level above its image's. Its port is published.
services:
  ledger:
    image: postgres:17
    restart: always
    environment: {POSTGRES_PASSWORD: Xk7Pw2Qz9ledger, COLOUR: crimson}
    volumes: ["ledger:/var/lib/postgresql"]
    ports: ["8119:5432"]
    x-action: true
  ledger-clerk:
    image: judged/psql:stable
    restart: always
    command: [serve, ledger-clerk]
    environment: {DATABASE_URL: "postgres://postgres:Xk7Pw2Qz9ledger@ledger/postgres?connect_timeout=3"}
    x-look: >-
      psql -Atq "$DATABASE_URL" -c 'set client_min_messages = error' -c 'create table if not exists phases (name text unique)'
      -c "insert into phases values ('$PHASE') on conflict do nothing" -c 'select * from phases order by name'
volumes: {ledger: {}}
x-secrets: [Xk7Pw2Qz9ledger]
x-shows: ['change\nreboot\nrestart\nship\nup']
x-differs:
  - {aspect: port 8119, value: closed, report: "^ledger: port 5432 is internal"}
