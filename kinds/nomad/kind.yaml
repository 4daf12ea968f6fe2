# Agents prove who they are with certificates, and users with tokens, so no user can pass for a node.
format: 1
type: NOMAD
title: Nomad
description: A light scheduler for containers and plain programs, with or without Consul.
backups: {format: tar}
endpoint: {scheme: https, port: 4646, quorum: scripts/quorum.sh}
words: {force: stops the node's tasks at once}
egress: {runtime: docker.service, services: [nomad-client.service], authFile: /etc/docker/auth.json}

settings:
  - name: consul
    type: boolean
    description: Run Consul on all nodes, so that the services of jobs have DNS names and health checks.
    default: false
  - name: drainMinutes
    type: integer
    description: How long tasks may take to finish or move before their client is removed.
    default: 10
    minimum: 1
    maximum: 1440
    change: reload

# A cluster that is created from a backup has the same seed. Gossip keys and tokens are derived
# from the seed and the cluster's id, so that those of its source do not work.
secrets:
  ca: {type: ca, commonName: nomad, rotation: announced, description: the CA of the agents of Nomad and Consul}
  login: {type: signing-key, rotation: quiet, description: signs the tokens with which people sign in}
  seed: password

defaults:
  files:
    /etc/nomad.d/agent.hcl: {template: templates/agent.hcl, owner: nomad}
    /etc/consul.d/agent.hcl: {template: templates/consul.hcl, owner: consul, when: .Settings.consul}
  prepare: scripts/prepare.sh
  reload: systemctl try-reload-or-restart "nomad-$PLEIAD_ROLE" consul
  leave: scripts/leave.sh
  symptoms:
    nomad: {cause: its Nomad agent does not answer, remedy: restart}
    consul: {cause: its Consul agent does not answer, remedy: restart}
    docker: {cause: its Docker Engine does not answer, remedy: restart}
    no-leader: {cause: it has no quorum, advice: start the other servers' hosts}
    no-server: {cause: it cannot reach a server that has a quorum, remedy: rejoin}
    unknown: {cause: the servers do not know it, permanent: true, remedy: rejoin}

roles:
  - name: server
    description: Keeps the cluster's state, schedules jobs, and serves the API.
    group: controlPlane
    count: 3
    votes: true
    together: true
    ports: [4646, 8600, 8600/udp]
    certificates:
      - {dir: /etc/nomad.d/tls, owner: nomad, names: [server.global.nomad]}
      - {dir: /etc/consul.d/tls, owner: consul, names: [server.dc1.consul]}
    files:
      /etc/nomad.d/server.hcl: {template: templates/server.hcl, owner: nomad}
      /etc/nomad.d/acl/token: {text: '{{uuid (print "nomad" .Cluster.ID (.Secret "seed"))}}'}
      /etc/nomad.d/acl/auth-method.json: templates/auth-method.json
      /etc/consul.d/acl/token: {text: '{{uuid (print "consul" .Cluster.ID (.Secret "seed"))}}', when: .Settings.consul}
      /etc/consul.d/acl/agent-token: &agent-token
        text: '{{uuid (print "agent" .Cluster.ID (.Secret "seed"))}}'
        when: .Settings.consul
    services: [{unit: consul.service, when: .Settings.consul}, nomad-server.service]
    found: scripts/found.sh
    invite: {run: "jq --raw-output '.[]' /var/lib/nomad/server/serf.keyring", title: Read the gossip keys, pattern: '([A-Za-z0-9+/=]{24,44}\s*)+'}
    join: {run: scripts/server-join.sh, stdin: '{{join " " .Invitation}}'}
    ready: scripts/server-ready.sh
    check: scripts/server-check.sh
    missing: scripts/missing.sh
    putBack: scripts/put-back.sh
    configure: {run: scripts/configure.sh, title: Set up the ACLs, stdin: '{{.Secret "login"}}'} # runs again with other keys
    complete: scripts/complete.sh
    survey: scripts/survey.sh
    review: scripts/review.sh
    workloads: scripts/workloads.sh
    revive: {run: scripts/revive.sh, timeout: 400}
    demote: scripts/demote.sh
    forget: scripts/server-forget.sh
    backup: {run: scripts/backup.sh, timeout: 900}
    unpack: umask 077 && pleiad-agent backup "$PLEIAD_BACKUP_ID" >"$PLEIAD_BACKUP_FILE"
    restore: {run: scripts/restore.sh, timeout: 900}

  - name: client
    description: Runs tasks with the drivers docker and exec.
    group: workers
    workload: containers
    ports: [all]
    certificates:
      - {dir: /etc/nomad.d/tls, names: [client.global.nomad]}
      - {dir: /etc/consul.d/tls, owner: consul, names: [client.dc1.consul]}
    files:
      /etc/nomad.d/client.hcl: templates/client.hcl
      /etc/docker/daemon.json: templates/daemon.json
      /etc/consul.d/acl/token: *agent-token
      /etc/nomad.d/resolv.conf: {template: templates/resolv.conf, when: .Settings.consul}
      /etc/systemd/resolved.conf.d/consul.conf: {template: templates/resolved.conf, when: .Settings.consul}
    # These start while the servers elect a leader. Nomad looks for Docker only every 30 seconds,
    # so Docker is first. Consul would cache that its token does not exist yet, so it starts in join.
    services:
      - {unit: docker.service, early: true}
      - {unit: nomad-client.service, early: true}
      - {unit: consul.service, when: .Settings.consul}
    join: &join {run: scripts/client-join.sh, timeout: 300}
    rejoin: *join
    ready: scripts/client-ready.sh
    check: scripts/client-check.sh
    drain: scripts/drain.sh
    return: scripts/return.sh
    bequeath: scripts/bequeath.sh
    inherit: scripts/inherit.sh
    forget: scripts/client-forget.sh

access:
  credential: token
  issuer: login
  minimumRole: viewer
  login:
    path: /v1/acl/login
    body: '{"AuthMethodName": "pleiad", "LoginToken": {{json .Token}}}'
    field: SecretID
    variable: NOMAD_TOKEN
  env:
    NOMAD_ADDR: "{{.Cluster.URL}}"
    NOMAD_CACERT: "{{.Dir}}/ca.pem"
    CONSUL_DNS: "{{if .Settings.consul}}{{.Cluster.Endpoint}}{{end}}"
  client: {command: [nomad], defaultArguments: [node, status]}
  example: nomad node status
