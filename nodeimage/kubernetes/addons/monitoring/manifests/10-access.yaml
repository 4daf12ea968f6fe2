apiVersion: v1
kind: Namespace
metadata:
  name: pleiad-monitoring
  labels:
    pod-security.kubernetes.io/enforce: privileged # for the logs on the nodes
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: agents, namespace: pleiad-monitoring}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "pleiad:monitoring"}
rules:
- apiGroups: [""]
  resources: [nodes, pods, namespaces]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [nodes/metrics]
  verbs: [get]
- nonResourceURLs: [/metrics]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "pleiad:monitoring"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "pleiad:monitoring"}
subjects:
- {kind: ServiceAccount, name: agents, namespace: pleiad-monitoring}
