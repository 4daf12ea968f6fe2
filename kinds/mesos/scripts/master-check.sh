#!/bin/sh
. scripts/mesos.sh
case $(metric 127.0.0.1:5050 registrar/log/recovered) in
  1) ;;
  0) echo no-log ;;
  *) exit 1 ;;
esac
