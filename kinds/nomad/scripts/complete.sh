#!/bin/sh
. scripts/survey.sh
[ -z "$absent" ]
