#!/bin/sh
. scripts/zookeeper.sh
state=$(ask 127.0.0.1 srvr)
case $state in *Mode:*) ;; *) echo no-quorum ;; esac
