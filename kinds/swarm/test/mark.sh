#!/bin/sh
exec timeout 20 docker node update --label-add 'disk type=fast "ssd"' "$1"
