# The software of the nodes. For all keys, see /manual/reference/recipe-yaml on the server.
version: v1.0.0
suite: trixie
packages: [etcd-server, etcd-client] # from Debian, with the systemd unit and the user etcd
