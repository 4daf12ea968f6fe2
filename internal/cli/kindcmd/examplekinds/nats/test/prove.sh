#!/bin/sh
# The conformance test runs this as a user. The server at the endpoint must ask for a certificate.
set -e
address=${NATS_URL#tls://}
timeout 10 bash -c "head -n 1 </dev/tcp/${address%:*}/${address#*:}" | grep '"tls_verify":true'
