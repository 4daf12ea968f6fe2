#!/bin/sh
. scripts/mesos.sh
case $(metric "$PLEIAD_ADDRESS:5051" slave/registered) in
  1) ;;
  0) echo unregistered ;;
  *) exit 1 ;;
esac
