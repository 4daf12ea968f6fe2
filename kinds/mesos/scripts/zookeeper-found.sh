#!/bin/sh
. scripts/zookeeper-enrol.sh
enrol "$self"
