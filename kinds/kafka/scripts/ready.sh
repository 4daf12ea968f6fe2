#!/bin/sh
. scripts/state.sh
serves
