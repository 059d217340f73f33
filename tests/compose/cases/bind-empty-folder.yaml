# A folder beside the file, which Docker makes, keeps what is written to it.
services:
  diary:
    image: judged/plain:1
    restart: always
    command: [serve, diary]
    volumes: ["./diary:/var/diary"]
    x-look: rows /var/diary
x-shows: ['diary-ship\ndiary-up']
