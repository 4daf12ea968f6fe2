#!/bin/sh
. scripts/zookeeper.sh
serves 127.0.0.1
