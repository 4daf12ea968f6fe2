#!/bin/sh
kcat -C -t trial -e -q -K = -X fetch.wait.max.ms=10 | sed -n "s/^$1=//p" | tail -n 1
