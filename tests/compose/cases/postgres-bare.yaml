# PostgreSQL keeps its rows without any volume in the file.
services:
  orders:
    image: postgres:17
    restart: always
    environment: {POSTGRES_PASSWORD: Xk7Pw2Qz9orders, COLOUR: crimson}
    x-action: true
  orders-clerk:
    image: judged/psql:stable
    restart: always
    command: [serve, orders-clerk]
    environment: {DATABASE_URL: "postgres://postgres:Xk7Pw2Qz9orders@orders/postgres?connect_timeout=3"}
    x-look: >-
      psql -Atq "$DATABASE_URL" -c 'set client_min_messages = error' -c 'create table if not exists phases (name text unique)'
      -c "insert into phases values ('$PHASE') on conflict do nothing" -c 'select * from phases order by name'
x-secrets: [Xk7Pw2Qz9orders]
x-shows: ['change\nreboot\nrestart\nship\nup']
