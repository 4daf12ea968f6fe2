# The order is the reverse of what the objects need.
{kind: Project, name: web, tenant: acme, limits: {vm.memory: 40 GB, persistent-disk.capacity: 100 GB}, roles: {ada: contributor, vic: viewer}}
---
{kind: Quota, name: gold, tenant: acme, limits: "vm.memory 100 GB, persistent-disk.capacity 1 TB"}
---
{kind: Tenant, name: acme}
---
{kind: Image, name: k8s, file: images/k8s}
---
{kind: Image, name: newer, file: images/newer, replication: on-demand}
---
{kind: Image, name: db, file: images/db}
---
{kind: Subnet, name: net, portGroups: vmnet, cidr: 100.64.0.0/18, gateway: 100.64.0.1, dns: 100.64.0.2}
---
{kind: Host, name: h1, address: h1, driver: sim, zone: east}
---
{kind: Zone, name: east}
---
{kind: Flavor, name: small, cost: {vm.cpu: 1, vm.memory: 2048MB}}
---
{kind: Flavor, name: large, cost: {vm.cpu: 2, vm.memory: 4Gi}}
---
{kind: Flavor, name: root, type: ephemeral-disk, cost: {ephemeral-disk: 1}}
---
{kind: Flavor, name: ssd, type: persistent-disk, cost: {persistent-disk: 1}}
