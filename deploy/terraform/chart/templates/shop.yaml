apiVersion: apps/v1
kind: Deployment
metadata: {name: "{{ .Release.Name }}"}
spec:
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      containers:
      - name: shop
        image: pleiad.local/busybox:1.35.0
        envFrom: [{secretRef: {name: "{{ .Values.secret }}"}}]
        command: [sh, -c, 'mkdir -p /www; echo "my database is at $PGHOST" >/www/index.html; trap exit TERM; httpd -f -h /www & wait']
        readinessProbe:
          exec: {command: [sh, -c, 'nc -w 2 "$PGHOST" 5432 </dev/null']}
          timeoutSeconds: 5
---
apiVersion: v1
kind: Service
metadata: {name: "{{ .Release.Name }}"}
spec: {type: LoadBalancer, selector: {app: shop}, ports: [{port: 80}]}
