#!/bin/sh
exec timeout 20 docker config inspect --format '{{printf "%s" .Spec.Data}}' "$1"
