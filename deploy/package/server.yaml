# Settings of the Pleiad server. Each key is a flag of "pleiad server", and lines that start with
# "#key:" show the default or an example. Relative paths start at this file's directory.
#
# "systemctl reload pleiad" applies identity providers and certificates. All other changes need
# "systemctl restart pleiad". To find mistakes first: sudo -u pleiad pleiad server --check
#
# Every user can read this file. Keep secrets in the files that it names, with the group pleiad and
# the mode 0640.

# The store, the images, seal.key and admin.token. Keep a copy of seal.key apart from your backups.
# The service can write only here and to /var/log/pleiad. For another place, add ReadWritePaths=
# with "systemctl edit pleiad".
data-dir: /var/lib/pleiad/server

# The address of the web page and the API.
#listen: ":9443"

# The names and addresses that users and nodes use for this server. Nodes prefer the first.
# The default is all addresses of this machine.
#advertise: [pleiad.example.com, 192.0.2.10]

# A company's certificate with its chain, and its key. People who use one of its host names get it.
# Nodes, replicas and command lines that pin Pleiad's CA still get Pleiad's own.
#tls-cert: tls.crt
#tls-key: tls.key

# A second address. If it is set, the company's certificate is used only there.
#tls-listen: ":443"

# OpenID Connect and LDAP providers.
#identity-providers: providers.yaml

# Let tenants' system containers run on this machine. An escape from one would expose the server's keys.
#allow-local-containers: false

# The level of the log: debug, info, warn or error.
#log-level: info

# A copy of the audit log as JSON lines: a file, or syslog.
#audit-log: /var/log/pleiad/audit.log

# How long the store keeps audit entries, and how many.
#audit-retention: 2160h
#audit-max-entries: 100000

# The total size of each project's cluster backups on the servers, in GB.
#backup-limit: 10

# The total size of each project's container images on this server, in GB.
#container-image-limit: 10

# The lifetime of clusters' certificates. They are renewed after two thirds of it.
#certificate-validity: 8760h

# The key that encrypts the store. All servers of one etcd need the same key.
#seal-key: /var/lib/pleiad/server/seal.key

# The size at which the embedded etcd refuses changes, in GB.
#store-quota: 8

# An external etcd, which several servers can share. The default is an embedded one.
#etcd-endpoints: ["https://etcd-1.example.com:2379", "https://etcd-2.example.com:2379"]
#etcd-cacert: etcd-ca.crt
#etcd-cert: etcd.crt
#etcd-key: etcd.key

# When to compact and defragment the external etcd, which affects every program that uses it:
# on, off, or auto for as long as it has no keys of other programs.
#etcd-maintenance: auto

# The command line that users can download from this server.
#downloads: /usr/share/pleiad/downloads

# A file that gets the SHA-256 of the CA once the server is ready.
#ready-file: /var/lib/pleiad/server/ready
