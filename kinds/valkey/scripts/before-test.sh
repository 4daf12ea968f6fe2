#!/bin/sh
# Notes the mark of the last backup. It is another one if the server took no writes then.
. scripts/common.sh
valkey 127.0.0.1 fcall_ro pleiad_mark 0 >/run/valkey-mark 2>&1 || true
