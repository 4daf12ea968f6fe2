#!/bin/sh
. scripts/mesos.sh
has_log 127.0.0.1
