version: v9.1.0
suite: trixie
packages: [haproxy, prometheus-redis-exporter]
sources:
  - name: valkey
    url: https://conda.anaconda.org/conda-forge/linux-64/valkey-server-9.1.0-h519b1b1_0.conda
    sha256: 0246587170f378baf8f72175e680b049abe39cf5ce412b6f1635fa12f93a1806
    install:
      bin/valkey-server: /usr/local/bin/valkey-server
      bin/valkey-cli: /usr/local/bin/valkey-cli
users: [valkey]
directories: {/var/lib/valkey: valkey} # both programs rewrite their configuration here
customize: customize.sh
