#!/bin/sh
. scripts/common.sh
busy || reports 127.0.0.1 master_link_status:up || echo detached
