# network-policy.service runs on each node with the kubelet's certificate.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: pleiad:network-policy
  labels:
    pleiad.io/system: "true"
rules:
- apiGroups: [""]
  resources: [namespaces, pods]
  verbs: [list, watch]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: pleiad:network-policy
  labels:
    pleiad.io/system: "true"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: pleiad:network-policy
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: system:nodes
