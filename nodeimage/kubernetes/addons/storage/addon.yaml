version: v1.0.0
description: Persistent volumes and snapshots on Pleiad's disks
default: true
token: true
values:
  - name: defaultClass
    type: boolean
    default: "true"
    description: Use the class "pleiad" for claims that name no StorageClass
