#!/bin/sh
[ "$1" = reload ] || exec mongodb-admin restart
mongodb-admin reload
