#!/bin/sh
echo "$1=$2" | kcat -P -t trial -K = -X message.timeout.ms=20000
