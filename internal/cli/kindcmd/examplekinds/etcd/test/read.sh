#!/bin/sh
exec etcdctl get "$1" --print-value-only
