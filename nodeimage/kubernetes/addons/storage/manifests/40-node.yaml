apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: storage-node
  namespace: pleiad-storage
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: storage-node}
  template:
    metadata:
      labels: {app.kubernetes.io/name: storage-node}
    spec:
      automountServiceAccountToken: false
      priorityClassName: system-node-critical
      hostNetwork: true # it uses no network, so it need not wait for one
      tolerations:
        - operator: Exists
      containers:
        - name: driver
          image: pleiad.local/pleiad-csi:node
          imagePullPolicy: Never
          args: [-socket=/var/lib/kubelet/plugins_registry/csi.pleiad.io.sock, -node=$(NODE)]
          env:
            - name: NODE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          securityContext: {privileged: true}
          resources:
            requests: {cpu: 2m, memory: 16Mi}
          volumeMounts:
            - {name: kubelet, mountPath: /var/lib/kubelet, mountPropagation: Bidirectional}
            - {name: volumes, mountPath: /var/lib/pleiad-volumes, mountPropagation: HostToContainer}
            - {name: dev, mountPath: /dev}
      volumes:
        - {name: kubelet, hostPath: {path: /var/lib/kubelet, type: Directory}}
        - {name: volumes, hostPath: {path: /var/lib/pleiad-volumes, type: DirectoryOrCreate}}
        - {name: dev, hostPath: {path: /dev, type: Directory}}
