node_name      = {{json .Node.Name}}
data_dir       = "/var/lib/consul"
advertise_addr = {{json .Node.Address}}
encrypt        = "{{base64 (sha256 (print "consul-gossip" .Cluster.ID (.Secret "seed")))}}"
retry_join     = {{template "templates/other-servers" .}}
retry_interval = "1s"

# SIGTERM only stops the agent. SIGINT makes it leave the cluster.
leave_on_terminate      = false
skip_leave_on_interrupt = false

acl {
  enabled        = true
  default_policy = "deny"

  tokens {
    agent = "{{uuid (print "agent" .Cluster.ID (.Secret "seed"))}}"
  }
}

connect {
  enabled = false
}
{{- if eq .Node.Role "server"}}

server = true

# The HTTP API stays on the loopback address.
addresses {
  dns = "0.0.0.0"
}

ports {
  serf_wan = -1
}

performance {
  raft_multiplier  = 1
  leave_drain_time = "1s"
}

autopilot {
  # Pleiad decides which servers are lost.
  cleanup_dead_servers      = false
  server_stabilization_time = "1s"
  last_contact_threshold    = "1s"
}
{{- end}}
