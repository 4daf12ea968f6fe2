#!/bin/sh
. scripts/common.sh
valkey "$(primary 127.0.0.1)" --rdb -
