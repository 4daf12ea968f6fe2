# The content of Docker Swarm node images: Debian's Docker Engine with its security
# updates. ../kubernetes/versions.yaml explains the fields.
format: 1

base:
  suite: bookworm
  packages:
    - busybox # tests run it in containers
    - ca-certificates
    - conntrack
    - curl
    - dbus
    - docker.io
    - ethtool
    - iproute2
    - iptables
    - keepalived
    - kmod
    - mount
    - netbase
    - nftables
    - openssl
    - procps
    - systemd-resolved
    - systemd-sysv
    - udev
    - util-linux

units: [containerd.service, docker.service, pleiad-agent.service]
disabled: [docker.socket, keepalived.service, nftables.service]
directories: [etc/docker, etc/keepalived]

# These releases have no components. `packages` lists the upstream versions of Debian
# packages; the build fails if Debian has another version.
releases:
  - version: v20.10.24
    packages: {docker.io: 20.10.24, containerd: 1.6.20, runc: 1.1.5}
