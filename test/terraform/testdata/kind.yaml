type: DB
endpoint: {scheme: tcp, port: 5432}
settings:
  - {name: verbose, type: boolean, description: Log each query., default: "false", change: reload}
defaults: {ports: ["5432"]}
roles:
  - {name: server, group: controlPlane, count: 1, ready: db ping, reload: db reload, disk: {path: /var/lib/db, sizeGb: 1}}
access:
  env: {DB_URL: "{{.Cluster.URL}}", DB_CONFIG: "{{.Dir}}/db.conf"}
  files:
    db.conf: "keytab = {{.Dir}}/keytab"
    keytab: '{{if .Login.User}}{{keytab (print .Login.User "@DB") .Login.Password}}{{end}}'
  loginEnvironment: true
  loginRoles: [{name: writer, description: Writes.}]
