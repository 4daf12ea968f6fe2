#!/bin/sh
exec timeout 10 valkey-cli -e -u "$VALKEY_URL" --cacert "$VALKEY_CA" --cert "$VALKEY_CERT" --key "$VALKEY_KEY" get "$1"
