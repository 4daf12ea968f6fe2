# Debian's Docker Engine. From Debian 13 on, its client is in the package docker-cli.
version: v20.10.24
packages:
  - busybox # tests run it in containers
  - containerd=1.6.20
  - docker.io=20.10.24
  - runc=1.1.5
directories: {/etc/docker: root}
units: [containerd.service, docker.service]
