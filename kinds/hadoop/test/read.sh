#!/bin/sh
. /test/client.sh
web "/trial/$1" op=OPEN
