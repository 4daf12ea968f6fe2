type: DB
endpoint: {scheme: tcp, port: 5432}
settings:
  - {name: verbose, type: boolean, description: Log each query., default: "false", change: reload}
  - {name: connections, type: integer, description: Most clients., default: "10", change: restart}
defaults: {ports: ["5432"]}
roles:
  - {name: server, group: controlPlane, count: 1, ready: db ping, reload: db reload, backup: db dump, restore: db load, disk: {path: /var/lib/db, sizeGb: 1}}
access:
  env: {DB_URL: "{{.Cluster.URL}}"}
