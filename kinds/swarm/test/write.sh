#!/bin/sh
# A config cannot be changed, so an earlier one must go first. A manager that is cut off does not
# answer, and may still carry out a removal once it is back, so only a read is given up early.
if timeout 5 docker config inspect "$1" >/dev/null 2>&1; then
  docker config rm "$1" >/dev/null
fi
printf %s "$2" | timeout 10 docker config create "$1" -
