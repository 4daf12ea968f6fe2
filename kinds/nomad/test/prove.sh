#!/bin/sh
# Runs a job with both drivers once. At every later stage it must serve its pages again by itself.
set -eu
provider=nomad
[ -z "${CONSUL_DNS-}" ] || provider=consul

submit() {
  nomad job run -detach -var "provider=$provider" - <<'END'
variable "provider" {}

job "proof" {
  group "web" {
    network {
      mode = "bridge"
      port "exec" {}
      port "docker" { to = 80 }
    }

    service {
      name     = "proof"
      port     = "exec"
      provider = var.provider
    }

    # No registry is needed: this makes an image of the node's BusyBox.
    task "image" {
      driver = "exec"
      lifecycle { hook = "prestart" }
      config {
        command = "/bin/sh"
        args = ["-ec", <<-SCRIPT
          cd /local
          mkdir -p www && echo docker >www/index.html
          tar -chf layer.tar www /bin/busybox $(ldd /bin/busybox | grep -o '/[^ ]*')
          jq -n --arg arch "$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')" --arg id "sha256:$(sha256sum <layer.tar | cut -c-64)" \
            '{os: "linux", architecture: $arch, config: {}, rootfs: {type: "layers", diff_ids: [$id]}}' >config.json
          echo '[{"Config": "config.json", "RepoTags": ["proof:1"], "Layers": ["layer.tar"]}]' >manifest.json
          tar -cf /alloc/data/image.tar manifest.json config.json layer.tar
        SCRIPT
        ]
      }
    }

    task "exec" {
      driver = "exec"
      config {
        command = "/bin/busybox"
        args    = ["httpd", "-f", "-p", "${NOMAD_PORT_exec}", "-h", "/local"]
      }
      template {
        data        = "exec"
        destination = "local/index.html"
      }
      kill_signal = "SIGKILL"
      resources { memory = 64 }
    }

    task "docker" {
      driver = "docker"
      config {
        image = "proof:1"
        load  = "../../alloc/data/image.tar"
        args  = ["/bin/busybox", "httpd", "-f", "-h", "/www"]
        ports = ["docker"]
      }
      kill_signal = "SIGKILL"
      resources { memory = 64 }
    }
  }
}
END
}

serves() {
  allocations=$(nomad job allocs -json proof) || return
  id=$(echo "$allocations" | jq -er 'map(select(.ClientStatus == "running" and .DesiredStatus == "run"))[0].ID') || return
  ports=$(nomad alloc status -json "$id" | jq -e .AllocatedResources.Shared.Ports) || return
  for driver in exec docker; do
    address=$(echo "$ports" | jq -r --arg driver $driver '.[] | select(.Label == $driver) | "\(.HostIP):\(.Value)"')
    [ "$(curl --silent --show-error --noproxy '*' --max-time 5 "http://$address/")" = $driver ] || return
  done
  [ $provider = nomad ] || busybox nslookup -type=a proof.service.consul "$CONSUL_DNS:8600" | grep -x "Address: ${address%:*}"
}

[ "$PLEIAD_TEST_STAGE" != created ] || submit
deadline=$(($(date +%s) + 240))
until serves; do
  [ "$(date +%s)" -lt $deadline ] || { nomad job status proof; exit 1; }
  sleep 2
done
