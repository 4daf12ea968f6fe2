# Docker Engines in swarm mode. The Engine of each manager serves Docker's API over mutual TLS, and
# that of a worker only on its local socket.
format: 1
type: SWARM
title: Docker Swarm
description: Docker's own orchestrator, for services and stacks.
endpoint: {scheme: tcp, port: 2376, check: scripts/ping.sh, quorum: scripts/quorum.sh}
overlay: {range: 10.244.0.0/16, port: 4789}
converged: true
words: {cluster: the swarm, force: does not wait for tasks to finish}
secrets:
  ca: {type: ca, commonName: docker, rotation: announced, description: the CA of Docker's API and of people's certificates}
egress: {runtime: docker.service, ready: scripts/rejoined.sh}

defaults:
  workload: containers
  ports: [all]
  files: {/etc/docker/daemon.json: templates/daemon.json}
  services: [{unit: docker.service, early: true, title: Start the Docker Engine}]
  logs: [containerd.service]
  join: {run: scripts/join.sh, stdin: '{{template "templates/join.json" .}}'}
  check: {run: scripts/check.sh, args: "{{.Node.Role}}"}
  drain: {run: scripts/drain.sh, args: "{{.Subject.Name}} {{if .Cluster.Force}}0{{else}}60{{end}}"}
  leave: scripts/leave.sh
  forget: {run: scripts/remove.sh, args: "{{.Subject.Name}}"}
  bequeath: {run: scripts/bequeath.sh, args: "{{.Subject.Name}}"}
  inherit: {run: scripts/inherit.sh, args: "{{.Subject.Name}}"}
  return:
    run: scripts/return.sh
    title: Allow tasks on {{.Subject.Name}} again
    args: "{{.Subject.Name}} active {{if .Subject.Member}}60{{else}}0{{end}}"
  symptoms:
    engine: {cause: its Engine does not answer, remedy: restart}
    left: {cause: it has left the swarm, permanent: true, remedy: rejoin}
    pending: {cause: it cannot reach a manager}
    no-quorum: {cause: it has no quorum, advice: start the other managers' hosts}
    demoted:
      cause: it has been demoted to a worker
      advice: promote it with 'docker node promote', or wait until Pleiad replaces it
    broken:
      cause: its swarm does not start, for example because its certificate has expired
      advice: wait for its replacement; if no manager works, run 'pleiad cluster recover NAME --from NODE'
    locked:
      cause: it is locked
      advice: run 'docker swarm unlock' with the node's own address in DOCKER_HOST; Pleiad replaces it if the other managers have a quorum

roles:
  # A manager does not join again, because its former self would still count for the quorum.
  - name: manager
    description: Keeps the swarm's state, and serves Docker's API.
    group: controlPlane
    votes: true
    certificates: [{dir: /etc/docker/tls, lasting: true}] # the Engine reads it only when it starts
    found:
      run: scripts/init.sh
      args: "{{.Node.Address}} {{.Cluster.PodCIDR}} 24 {{if .Cluster.Converged}}active{{else}}drain{{end}}"
    # A manager lists the nodes only if it has a quorum.
    ready: {http: "https://{{.Node.Address}}:2376/nodes"}
    invite:
      run: scripts/tokens.sh
      title: Read the join tokens
      pattern: 'SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}\s+SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}'
    revoke: {run: scripts/rotate.sh, title: Rotate the join tokens}
    complete: {run: scripts/nodes.sh, args: '{{join " " .Roster.Names}}'}
    survey: {run: scripts/down.sh, args: '{{join " " .Roster.Names}}'}
    missing: {run: scripts/missing.sh, args: '{{join " " .Roster.Names}}'}
    putBack: {run: scripts/merge.sh, title: Merge the entries of workers that joined again}
    review: scripts/review.sh
    workloads: scripts/workloads.sh
    rekey: {run: scripts/rekey.sh, title: Restart the Docker Engine with its CAs, timeout: 300}
    revive: {run: scripts/revive.sh, timeout: 300}
    mayRestart: "! grep -qs ENCRYPTED /var/lib/docker/swarm/certificates/swarm-node.key" # with autolock, a restart locks the manager
    demote: {run: scripts/demote.sh, title: "Demote {{.Subject.Name}} to a worker", args: "{{.Subject.Name}}"}
  - name: worker
    description: Runs tasks.
    group: workers
    rejoin: scripts/rejoin.sh

conditions:
  - type: RoutingMesh
    waiting: no node has reported its kernel's features yet
    cases:
      - when: .Node.Has "userns"
        status: "False"
        reason: NodeIsUnprivileged
        message: >-
          node {{.Node.Name}} is an unprivileged container and cannot use IP_VS:
          publish ports with mode=host, and create services with --endpoint-mode dnsrr
      - when: .Node.Has "ip_vs"
        status: "True"
        reason: KernelHasIPVS
        message: published ports of services are open on every node
      - status: "False"
        reason: KernelLacksIPVS
        message: >-
          the kernel of node {{.Node.Name}} has no IP_VS:
          publish ports with mode=host, and create services with --endpoint-mode dnsrr

access:
  refusal: Docker's API has no read-only access
  env:
    DOCKER_HOST: "{{.Cluster.URL}}"
    DOCKER_TLS_VERIFY: "1"
    DOCKER_CERT_PATH: "{{.Dir}}"
  client: {command: [docker], defaultArguments: [node, ls]}
  example: docker node ls
