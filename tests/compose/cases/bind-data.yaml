# A folder that has data already.
services:
  archive:
    image: judged/plain:stable
    restart: always
    command: [serve, archive]
    volumes: ["./archive:/var/archive/data"]
    x-look: rows /var/archive/data
x-files: {archive/old.db: "rows\n"}
x-shows: [old.db]
x-differs:
  - {aspect: archive sees, report: "^archive: left out: the data in"}
