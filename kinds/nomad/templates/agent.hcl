name     = {{json .Node.Name}}
data_dir = "/var/lib/nomad"

advertise {
  http = {{json .Node.Address}}
  rpc  = {{json .Node.Address}}
  serf = {{json .Node.Address}}
}

# SIGTERM only stops the agent. SIGINT makes it leave the cluster.
leave_on_interrupt = true

acl {
  enabled = true
}

# RPC requires an agent's certificate. HTTP requires a token instead.
tls {
  http                   = true
  rpc                    = true
  verify_server_hostname = true
  verify_https_client    = false
  ca_file                = "/etc/nomad.d/tls/ca.pem"
  cert_file              = "/etc/nomad.d/tls/cert.pem"
  key_file               = "/etc/nomad.d/tls/key.pem"
}

consul {
  server_auto_join = false
  client_auto_join = false
  auto_advertise   = {{.Settings.consul}}
{{- if .Settings.consul}}
  token            = "{{uuid (print "agent" .Cluster.ID (.Secret "seed"))}}"
{{- end}}
}
