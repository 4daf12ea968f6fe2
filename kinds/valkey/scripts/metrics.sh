#!/bin/sh
# The exporter runs only in clusters whose project has a monitoring store.
systemctl start exporter.service
curl --silent --fail --noproxy '*' --retry 2 --retry-connrefused http://127.0.0.1:9121/metrics | grep ^redis_
