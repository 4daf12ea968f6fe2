kind: Cluster
name: demo
project: demo/web
type: kubernetes
workers: 3
