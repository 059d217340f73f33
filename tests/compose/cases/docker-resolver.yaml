# nginx asks Docker's own name server.
services:
  resolving:
    image: nginx:1.30
    restart: always
    ports: ["8109:8109"]
    volumes: ["./nginx.conf:/etc/nginx/nginx.conf:ro"]
  resolved:
    image: judged/plain:stable
    restart: always
    command: [serve, resolved, "8110"]
    expose: [8110]
    x-look: "true"
x-files:
  nginx.conf: |
    user root;
    events {}
    http {
      server {
        listen 8109;
        resolver 127.0.0.11 valid=1s;
        resolver_timeout 1s;
        set $target http://resolved:8110;
        location / { proxy_pass $target; }
      }
    }
x-shows: ["resolved:8110"]
x-differs:
  - {targets: [cluster], aspect: port 8109, report: '^resolving: left out: .*127\.0\.0\.11'}
