# Two versions of an application, and a route that sends all requests to blue. See /manual/use/add-ons on the server.
apiVersion: apps/v1
kind: Deployment
metadata: {name: blue}
spec:
  selector: {matchLabels: {app: blue}}
  template:
    metadata: {labels: {app: blue}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: pleiad.local/busybox:1.35.0
        command: [sh, -c, "mkdir /www; echo blue > /www/index.html; exec httpd -f -h /www"]
        readinessProbe: {tcpSocket: {port: 80}, periodSeconds: 2, timeoutSeconds: 5}
---
apiVersion: v1
kind: Service
metadata: {name: blue}
spec: {selector: {app: blue}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: green}
spec:
  selector: {matchLabels: {app: green}}
  template:
    metadata: {labels: {app: green}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: pleiad.local/busybox:1.35.0
        command: [sh, -c, "mkdir /www; echo green > /www/index.html; exec httpd -f -h /www"]
        readinessProbe: {tcpSocket: {port: 80}, periodSeconds: 2, timeoutSeconds: 5}
---
apiVersion: v1
kind: Service
metadata: {name: green}
spec: {selector: {app: green}, ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: default, namespace: ingress}]
  hostnames: [shop.demo.internal]
  rules:
  - backendRefs:
    - {name: blue, port: 80, weight: 100}
    - {name: green, port: 80, weight: 0}
