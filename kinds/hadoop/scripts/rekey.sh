#!/bin/sh
case "$*" in
  *peers:*) exec systemctl try-restart hadoop-zookeeper hadoop-zkfc ;;
esac
