#!/bin/sh
# Connects from the address $1 to one of the servers whose URLs follow. It sends no secret, so it need not verify them.
address=$1
shift

connect() {
  if command -v socat >/dev/null; then # the image of Kubernetes has no curl
    server=${1#https://}
    case $server in *:*) ;; *) server=$server:443 ;; esac
    socat -u /dev/null "TCP:$server,bind=$address,connect-timeout=15"
  else
    curl --silent --show-error --insecure --noproxy '*' --max-time 15 --interface "$address" --output /dev/null "$1"
  fi
}

for url; do
  connect "$url" && exit
done
exit 1
