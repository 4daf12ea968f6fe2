# The software of the nodes. The manual lists all keys in reference/recipe-yaml.md.
version: v1.0.0
packages: [nats-server] # from Debian, with its systemd unit and the user nats
