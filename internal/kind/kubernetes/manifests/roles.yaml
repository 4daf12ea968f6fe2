# A user's token has one group for their role in Pleiad.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: pleiad:owners
  labels:
    pleiad.io/system: "true"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-admin
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: pleiad:owners
---
# Not a ClusterRoleBinding: with edit in kube-system or in an operator's namespace,
# contributors could use the service accounts there to take over the cluster.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: pleiad:contributors
  namespace: default
  labels:
    pleiad.io/system: "true"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: edit
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: pleiad:contributors
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: pleiad:viewers
  labels:
    pleiad.io/system: "true"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: view
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: pleiad:viewers
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: pleiad:contributors
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: pleiad:view-infrastructure
  labels:
    pleiad.io/system: "true"
rules:
- apiGroups: [""]
  resources: [nodes, persistentvolumes]
  verbs: [get, list, watch]
- apiGroups: [storage.k8s.io, networking.k8s.io, apiextensions.k8s.io]
  resources: [storageclasses, ingressclasses, customresourcedefinitions]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: pleiad:view-infrastructure
  labels:
    pleiad.io/system: "true"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: pleiad:view-infrastructure
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: pleiad:viewers
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: pleiad:contributors
