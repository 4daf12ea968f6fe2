#!/bin/sh
. scripts/common.sh
sentinel 127.0.0.1 ckquorum main
