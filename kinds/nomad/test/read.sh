#!/bin/sh
exec nomad var get -item value "test/$1"
