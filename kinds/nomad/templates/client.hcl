client {
  enabled    = true
  node_class = {{json .Node.Pool}}
  cni_path   = "/usr/lib/cni"
{{- with .Node.DockerRanges}}

  bridge_network_subnet = {{json (index . 1)}}
{{- end}}

  server_join {
    retry_join     = {{json .Nodes.server.Addresses}}
    retry_interval = "500ms"
  }

  options = {
    "driver.allowlist" = "docker,exec"
    "user.denylist"    = "root,0,nomad,consul"
  }

  reserved {
    memory = 384
    disk   = 1024
  }

  artifact {
    set_environment_variables = "HTTP_PROXY,HTTPS_PROXY,NO_PROXY"
  }

  # What exec tasks see. The default has all of /etc, and with it the node's keys.
  chroot_env {
    "/bin"               = "/bin"
    "/etc/alternatives"  = "/etc/alternatives"
    "/etc/group"         = "/etc/group"
    "/etc/hosts"         = "/etc/hosts"
    "/etc/ld.so.cache"   = "/etc/ld.so.cache"
    "/etc/nsswitch.conf" = "/etc/nsswitch.conf"
    "/etc/passwd"        = "/etc/passwd"
    "/etc/services"      = "/etc/services"
    "/etc/ssl/certs"     = "/etc/ssl/certs"
    "/lib"               = "/lib"
    "/lib64"             = "/lib64"
    "/sbin"              = "/sbin"
    "/usr"               = "/usr"

    # The node's own file names a loopback address, which tasks in bridge mode cannot reach.
    "{{if .Settings.consul}}/etc/nomad.d{{else}}/run/systemd/resolve{{end}}/resolv.conf" = "/etc/resolv.conf"
  }
}

plugin "docker" {
  config {
    infra_image = "pleiad.local/pause:1"

    auth {
      config = "/etc/docker/auth.json"
    }
  }
}
