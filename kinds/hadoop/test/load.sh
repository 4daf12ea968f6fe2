#!/bin/sh
. /test/client.sh
run_java /test/Load.java "/$1"
