#!/bin/sh
. scripts/common.sh
recopy
