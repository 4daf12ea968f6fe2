#!/bin/sh
set -e
[ -d /run/mongod ] || exit 0 # it reads all files when it starts

mongodb-certificate
mongodb-admin reload
