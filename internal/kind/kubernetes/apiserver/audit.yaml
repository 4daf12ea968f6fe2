# The first rule that matches applies. Bodies are never logged: they are large and contain secrets.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
# The control plane only carries out what others have asked for.
- level: None
  users: [system:apiserver, system:kube-controller-manager, system:kube-scheduler]
# Every use of a break-glass certificate.
- level: Metadata
  userGroups: [system:masters]
# Health checks, metrics and discovery.
- level: None
  nonResourceURLs: [/healthz*, /livez*, /readyz*, /metrics*, /version, /api*, /openapi*]
# Access to secrets and containers.
- level: Metadata
  resources:
  - resources: [secrets, pods/exec, pods/attach, pods/portforward, nodes/proxy]
# The routine work of nodes, controllers and Pleiad's agent.
- level: None
  userGroups: [system:nodes, system:serviceaccounts]
  verbs: [get, list, watch]
- level: None
  userGroups: [system:nodes, system:serviceaccounts]
  resources:
  - resources: [events, "*/status"]
  - {group: apps, resources: ["*/status"]}
  - group: coordination.k8s.io
  - group: events.k8s.io
- level: None
  users: [kubernetes-admin]
  verbs: [list]
  resources:
  - resources: [nodes]
- level: Metadata
