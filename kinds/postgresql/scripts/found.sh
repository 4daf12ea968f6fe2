#!/bin/sh
. scripts/common.sh
. scripts/parameters.sh
sed 's/,$//' >/etc/etcd/members.env
check_parameters
