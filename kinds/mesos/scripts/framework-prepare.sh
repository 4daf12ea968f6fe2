#!/bin/sh
# Takes the name of a framework's source in the recipe, and the path that it installs.
[ ! -e "$2" ] || exit 0
echo "the node image does not contain $1; remove the role with 'pleiad cluster resize $PLEIAD_CLUSTER --role $1=0'," \
  "or ask an operator for an image that is built with --source $1=FILE" >&2
exit 1
