# Debian's Docker Engine.
version: v26.1.5
suite: trixie
packages:
  - busybox # tests run it in containers
  - containerd=1.7.24
  - docker-cli
  - docker.io=26.1.5
  - runc=1.1.15
otherSuites:
  - suite: bookworm
    version: v20.10.24
    packages: [busybox, containerd=1.6.20, docker.io=20.10.24, runc=1.1.5]
directories: {/etc/docker: root}
units: [containerd.service, docker.service]
