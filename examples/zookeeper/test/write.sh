#!/bin/sh
exec zk set "/test/$1" "$2"
