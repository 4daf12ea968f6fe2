#!/bin/sh
exec nomad var put -force -out none "test/$1" "value=$2"
