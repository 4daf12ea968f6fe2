#!/bin/sh
# HashiCorp's packages bring these files, which would make each node a cluster of its own.
rm -f /etc/nomad.d/nomad.hcl /etc/consul.d/consul.hcl
