#!/bin/sh
[ ! -e /opt/hadoop/bin/container-executor ] || exit 0
echo "the node image cannot run YARN; remove the nodes with 'pleiad cluster resize $PLEIAD_CLUSTER --role compute=0'," \
  "or ask an operator for an image that is built with --source distribution=FILE" >&2
exit 1
