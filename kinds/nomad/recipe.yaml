# The last Nomad under the MPL on conda-forge, and its only Consul. Later releases are under the
# BUSL, so operators supply them with --source.
version: v1.6.3
suite: trixie
packages: [docker.io, docker-cli, containernetworking-plugins, busybox] # BusyBox is the program of the pause image
otherSuites:
  - {suite: bookworm, packages: [docker.io, containernetworking-plugins, busybox]}
sources:
  - name: nomad
    url: https://conda.anaconda.org/conda-forge/linux-64/nomad-1.6.3-hd590300_0.conda
    sha256: 5abd4e6f56ea301eaef82a34a4ec148cae0e0fc3377b5e12ea7086834061596f
    install: {bin/nomad: /usr/local/bin/nomad}
  - name: consul
    url: https://conda.anaconda.org/conda-forge/linux-64/consul-1.7.3-h375a9b1_0.tar.bz2
    sha256: 5c607f76479bf0f838ab7af294e2c8c8bc84cb7a0eb8f04ea86903642712a116
    install: {bin/consul: /usr/local/bin/consul}
users: [nomad, consul]
directories: {/var/lib/nomad: nomad, /var/lib/consul: consul}
customize: customize.sh
