#!/bin/sh
# A config cannot be changed, so an earlier one must go first.
docker config rm "$1" >/dev/null 2>&1
printf %s "$2" | timeout 20 docker config create "$1" -
