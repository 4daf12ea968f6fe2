#!/bin/sh
valkey-cli -e -u "$VALKEY_URL" --cacert "$VALKEY_CA" --cert "$VALKEY_CERT" --key "$VALKEY_KEY" info clients |
  sed -n 's/^connected_clients:\([0-9]*\).*/clients \1/p'
