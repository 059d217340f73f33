# So do `secrets`, `configs`, and mounted files with passwords. All values are made up.
services:
  sealed:
    image: judged/plain:stable
    restart: always
    command: [serve, sealed]
    secrets: [token]
    configs: [{source: motto, target: /etc/motto}]
    volumes: ["./cache.conf:/etc/cache.conf:ro", "./settings.yml:/etc/sealed/settings.yml:ro"]
    x-look: od -c /run/secrets/token; cat /etc/motto /etc/cache.conf /etc/sealed/settings.yml
secrets: {token: {file: token.txt}}
configs: {motto: {content: "festina lente\n"}}
x-files:
  token.txt: "Hq2Vz7Lc4Wn9\n"
  cache.conf: "requirepass Rb8Tk3Mx6Pd1\n"
  settings.yml: "database:\n  password: Gs4Yf9Cj2Nu7\n"
x-prepare: chmod 600 cache.conf
x-secrets: [Hq2Vz7Lc4Wn9, Rb8Tk3Mx6Pd1, Gs4Yf9Cj2Nu7]
x-shows: [festina lente, Gs4Yf9Cj2Nu7]
