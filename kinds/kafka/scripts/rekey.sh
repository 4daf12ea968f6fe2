#!/bin/sh
case "$*" in
  *peers:*) exec kafka-admin restart ;;
esac
