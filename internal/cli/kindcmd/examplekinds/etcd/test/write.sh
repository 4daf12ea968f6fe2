#!/bin/sh
# The conformance test runs this as a user.
exec etcdctl put "$1" "$2"
