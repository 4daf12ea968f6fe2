#!/bin/sh
# A config cannot be changed, so an earlier one must go first. A manager that is cut off never answers.
timeout 5 docker config rm "$1" >/dev/null 2>&1
printf %s "$2" | timeout 10 docker config create "$1" -
