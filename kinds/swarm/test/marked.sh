#!/bin/sh
[ "$(timeout 20 docker node inspect --format '{{index .Spec.Labels "disk type"}}' "$1")" = 'fast "ssd"' ]
