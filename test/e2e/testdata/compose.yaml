# A web service that counts its visits in a database.
name: shop
services:
  db:
    image: ${REGISTRY}/library/valkey:9
    command: valkey-server --dir /data --appendonly yes --appendfsync always --protected-mode no --maxclients ${CLIENTS:-100}
    volumes: [data:/data]
    healthcheck: {test: [CMD, valkey-cli, ping], interval: 1s}
  web:
    image: ${REGISTRY}/library/app:1
    init: true
    environment: [CLIENTS]
    volumes: [/anonymous]
    command:
      - sh
      - -ec
      - |
        mkdir -p /www/cgi-bin
        printf '#!/bin/sh\necho\nprintf "INCR visits\\nQUIT\\n" | nc db 6379 | head -n 1\n' >/www/cgi-bin/visit
        chmod +x /www/cgi-bin/visit
        echo serving
        exec httpd -f -h /www
    ports: ["8080:80"]
    depends_on: {db: {condition: service_healthy}}
  visitor:
    image: ${REGISTRY}/library/app:1
    profiles: [visit]
    command: sh -c 'wget -qO- http://web/cgi-bin/visit; exit 5'
volumes:
  data:
    driver_opts: {size: 1G}
