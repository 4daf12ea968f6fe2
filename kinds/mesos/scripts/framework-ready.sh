#!/bin/sh
# Any answer shows that HTTPS works, even one that asks for the password.
exec curl --silent --show-error --noproxy '*' --max-time 5 --output /dev/null --cacert /etc/mesos/tls/ca.pem "https://$PLEIAD_ADDRESS:8443/ping"
