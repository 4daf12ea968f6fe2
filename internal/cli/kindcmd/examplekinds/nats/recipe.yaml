# The software of the nodes. For all keys, see /manual/reference/recipe-yaml on the server.
version: v1.0.0
suite: trixie
packages: [nats-server] # from Debian, with its systemd unit and the user nats
