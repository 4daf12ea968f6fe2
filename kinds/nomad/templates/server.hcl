server {
  enabled = true
  encrypt = "{{base64 (sha256 (print "nomad-gossip" .Cluster.ID (.Secret "seed")))}}"

  server_join {
    retry_join     = {{template "templates/other-servers" .}}
    retry_interval = "1s"
  }
}

autopilot {
  # Pleiad decides which servers are lost.
  cleanup_dead_servers      = false
  server_stabilization_time = "1s"
  last_contact_threshold    = "1s"
}
