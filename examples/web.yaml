# A web server with a volume, behind the address and the certificate of the ingress.
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: web}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: web}, spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {
  volumes: [{name: www, persistentVolumeClaim: {claimName: web}}],
  containers: [{name: web, image: "pleiad.local/busybox:1.35.0", volumeMounts: [{name: www, mountPath: /www}],
    command: [sh, -c, "echo started on $(date) >> /www/index.html; trap exit TERM; httpd -f -h /www & wait"]}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}
---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web}, spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}}
