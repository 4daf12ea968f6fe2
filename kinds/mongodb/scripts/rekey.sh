#!/bin/sh
# MongoDB reads the members' keys only when it starts.
case $* in
  *members:*) mongodb-admin restart ;;
esac
