#!/bin/sh
. scripts/common.sh
reports 127.0.0.1 'master_link_status:up|master_sync_in_progress:1' || echo detached
