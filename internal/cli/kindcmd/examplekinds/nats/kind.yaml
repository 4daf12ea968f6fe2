# A working kind: NATS servers that forward messages to each other. Change it step by step, and
# run "pleiad kind check" after each. For all keys, see /manual/reference/kind-yaml on the server.
format: 1
type: EXAMPLE
title: NATS
description: A message broker with mutual TLS.

# Users connect to a floating address, which moves to a node that works.
endpoint: {scheme: tls, port: 4222}

# Users choose these with --set. Templates read .Settings.NAME.
settings:
  - {name: maxPayloadKb, type: integer, description: The size of the largest message., default: 1024, minimum: 1, maximum: 8192}
  - {name: debug, type: boolean, description: Log each connection., default: false}

roles:
  - name: server
    description: Accepts clients, and forwards their messages.
    group: controlPlane
    count: 3
    together: true # the first nodes start at once, and find each other
    stateless: true # no node has data that could be lost
    ports: [4222] # only the cluster's own nodes reach the others
    certificates: [{dir: /etc/nats/tls, owner: nats}]
    files: {/etc/nats-server.conf: templates/nats-server.conf}
    services: [nats-server.service]
    ready: curl -fsS http://127.0.0.1:8222/healthz
    reload: systemctl reload nats-server.service # after a change of the files or the certificate
    complete: scripts/complete.sh

# "pleiad cluster env" writes a certificate for the user, and prints these variables.
access:
  env:
    NATS_URL: "{{.Cluster.URL}}"
    NATS_CA: "{{.Dir}}/ca.pem"
    NATS_CERT: "{{.Dir}}/cert.pem"
    NATS_KEY: "{{.Dir}}/key.pem"
  example: nats pub greetings hello
