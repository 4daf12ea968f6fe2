format: 1
type: SPARK
title: Spark
description: Apache Spark in standalone mode, with one master and pools of workers.
endpoint:
  scheme: spark
  port: 7077
  check: ss -Hltn sport = :7077 | grep -q . # the master listens only on the endpoint
secrets:
  # Spark accepts only one secret, so the owner chooses the moment of the change.
  rpc: {type: password, rotation: announced, description: the shared secret; running applications end when it changes}

defaults:
  files:
    /etc/spark/spark-defaults.conf: {template: templates/node.conf, owner: spark}
    /etc/spark/spark.env: templates/spark.env
  rekey: case "$*" in rpc:used) systemctl restart "spark-$PLEIAD_ROLE.service" ;; esac

# The web UIs on 8080 and 8081 have no password, so `ports` leaves them out.
roles:
  - name: master
    description: Assigns the workers' cores and memory to applications.
    group: controlPlane
    counts: [1]
    stateless: true
    stopFirst: true
    ports: [7077]
    services: [spark-master.service]
    ready: {run: scripts/master-ready.sh, timeout: 300}
    complete: scripts/complete.sh
    survey: scripts/survey.sh

  - name: worker
    description: Runs the executors of applications.
    group: workers
    count: 2
    flavor: {cpus: 2, memoryGb: 4}
    ports: [7100-7199] # drivers fetch large results from executors
    services: [spark-worker.service]
    ready: {run: scripts/worker-ready.sh, timeout: 300}
    check: scripts/worker-check.sh
    drain: scripts/drain.sh
    symptoms:
      unregistered: {cause: the master does not offer it to applications, remedy: restart}

access:
  refusal: Spark has one shared secret, which lets its holder run any code on the workers
  files: {spark-defaults.conf: templates/client.conf}
  env: {SPARK_CONF_DIR: "{{.Dir}}"}
  client: {command: [spark-sql]}
  example: spark-sql -e 'SELECT sum(id) FROM range(1000000)'
