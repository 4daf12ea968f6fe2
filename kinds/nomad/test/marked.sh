#!/bin/sh
id=$(nomad node status -quiet -filter "Name == \"$1\"")
nomad node meta read -node-id "$id" | grep 'disktype *= fast "ssd"'
