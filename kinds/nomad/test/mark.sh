#!/bin/sh
id=$(nomad node status -quiet -filter "Name == \"$1\"")
exec nomad node meta apply -node-id "$id" 'disktype=fast "ssd"'
