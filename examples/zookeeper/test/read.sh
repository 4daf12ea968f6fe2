#!/bin/sh
exec zk get "/test/$1"
