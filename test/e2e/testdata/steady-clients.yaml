# Each request passes the cluster's DNS and the Service, and is not repeated. The test gets every result.
apiVersion: apps/v1
kind: Deployment
metadata: {name: client}
spec:
  replicas: 2
  selector: {matchLabels: {app: client}}
  template:
    metadata: {labels: {app: client}}
    spec:
      containers:
      - name: client
        image: pleiad.local/busybox:1.35.0
        command:
        - sh
        - -c
        - |
          trap exit TERM
          while sleep 0.1; do
            answer=$(timeout 20 wget -q -O - http://steady.default.svc.cluster.local./ 2>&1) || answer="$(date +%T) failed: $answer"
            wget -q -O /dev/null --post-data "$answer" TEST_URL
          done
