#!/bin/sh
# Writes the settings that depend on the machine or on the installed release.
set -eu

if [ "$PLEIAD_ROLE" = client ]; then
  # Nomad would take the interface of the default route, and in a system container the host's memory.
  interface=$(ip -o -4 address show to "$PLEIAD_ADDRESS" | awk '{ print $2; exit }')
  memory=$(cat /proc/meminfo /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null |
    awk '/^MemTotal/ { kb = $2 } /^[0-9]+$/ && $1 / 1024 < kb { kb = $1 / 1024 } END { print int(kb / 1024) }')
  cat >/etc/nomad.d/machine.hcl <<END
client {
  network_interface = "$interface"
  memory_total_mb   = $memory
}
END
fi

[ "$PLEIAD_SETTING_CONSUL" = true ] || exit 0
[ "$PLEIAD_ROLE" = server ] || systemctl try-restart systemd-resolved

# Consul 1.11 renamed the first token, and 1.12 moved the TLS settings.
release=$(consul version | sed -n '1s/^Consul v//p')
since() { dpkg --compare-versions "$release" ge "$1"; }
tls='ca_file = "/etc/consul.d/tls/ca.pem"
cert_file = "/etc/consul.d/tls/cert.pem"
key_file = "/etc/consul.d/tls/key.pem"
verify_incoming = true
verify_outgoing = true'
{
  if since 1.12; then
    printf 'tls {\ndefaults {\n%s\n}\ninternal_rpc { verify_server_hostname = true }\n}\n' "$tls"
  else
    printf '%s\nverify_server_hostname = true\n' "$tls"
  fi
  if [ "$PLEIAD_ROLE" = server ]; then
    # Consul would refuse to start after a week without power. Pleiad decides which servers are lost.
    if since 1.15.3; then echo 'server_rejoin_age_max = "87600h"'; fi
    since 1.11 && key=initial_management || key=master
    echo "acl { tokens { $key = \"$(cat /etc/consul.d/acl/token)\" } }"
  fi
} | install --owner consul --mode 0600 /dev/stdin /etc/consul.d/release.hcl
