# The file has its own proxy, which sends visitors to HTTPS. In a cluster, the domain is given to the conversion.
services:
  front:
    image: nginx:1.30
    restart: always
    depends_on: [blog]
    ports: ["80:80", "443:443"]
    volumes: ["./nginx.conf:/etc/nginx/nginx.conf:ro", "./tls:/etc/tls:ro"]
  blog:
    image: judged/plain:stable
    restart: always
    command: [serve, blog, "8108"]
    x-look: "true"
x-files:
  nginx.conf: |
    user root;
    events {}
    http {
      server { listen 80; return 308 https://$host$request_uri; }
      server {
        listen 443 ssl;
        server_name blog.example.test;
        ssl_certificate /etc/tls/site.crt;
        ssl_certificate_key /etc/tls/site.key;
        location / { proxy_pass http://blog:8108; }
      }
    }
x-prepare: >-
  mkdir tls; openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=blog.example.test -keyout tls/site.key -out tls/site.crt
x-domain: blog.example.test
x-ports: [80, 443]
x-shows: ["'visit': 'blog:8108'"]
