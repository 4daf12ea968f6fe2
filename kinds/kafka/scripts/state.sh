#!/bin/sh
# Sets $state and $detail to what kafka-watch has last seen, or to nothing if that is too old. Starting Python would cost more.
read -r expiry state detail 2>/dev/null </run/kafka/state && [ "$expiry" -ge "$(date +%s)" ] || state='' detail=''
export state detail

serves() { [ "$state" = serving ] || [ "$state" = behind ]; }
