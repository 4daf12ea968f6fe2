package api

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// table lists every route with who may use it (see rights_test.go), and the path and body of a valid request.
var table = []struct {
	pattern string
	allowed string
	path    string // if it differs from the pattern
	body    string
}{
	{"GET /v1/auth", anyone, "", ""},
	{"GET /v1/available", anyone, "", ""},
	{"GET /v1/info", allUsers, "", ""},
	{"GET /v1/status", staff, "", ""},
	{"GET /v1/system/backup", admins, "", ""},
	{"GET /v1/system/seal-keys", admins, "", ""},
	{"POST /v1/auth/provider-checks", admins, "", `{"provider":"corp"}`},
	{"POST /v1/auth/tokens", allUsers, "", `{}`},
	{"GET /v1/system/ca", staff, "", ""},
	{"POST /v1/system/ca/start_rotation", admins, "", ""},
	{"POST /v1/system/ca/finish_rotation", admins, "", `{"force":true}`},
	{"GET /healthz", anyone, "", ""},
	{"GET /metrics", staff, "", ""},
	{"GET /v1/openapi.json", anyone, "", ""},
	{"GET /v1/openapi.yaml", anyone, "", ""},

	{"GET /v1/setup", allUsers, "", ""},
	{"POST /v1/setup", anyone, "", `{"token":"t","name":"ada","password":"p"}`},
	{"POST /v1/setup/check", anyone, "", `{"token":"t"}`},
	{"POST /v1/setup/links", admins, "", ""},

	{"POST /v1/session", anyone, "", `{"username":"ada","password":"p"}`},
	{"GET /v1/session", allUsers, "", ""},
	{"DELETE /v1/session", allUsers, "", ""},
	{"GET /v1/session/start", anyone, "", ""},
	{"GET /v1/session/callback", anyone, "", ""},
	{"GET /v1/events", allUsers, "", ""},
	{"GET /v1/kubectl/.well-known/openid-configuration", anyone, "", ""},
	{"POST /v1/kubectl/token", anyone, "", "grant_type=refresh_token&client_id=cluster&refresh_token=cluster-viewer"},
	{"POST /v1/clusters/{id}/kubeconfig", clusterUsers, "/v1/clusters/cluster/kubeconfig", ""},
	{"GET /v1/clusters/{id}/kubeconfig", clusterUsers, "/v1/clusters/cluster/kubeconfig", ""},
	{"GET /v1/clusters/{id}/access/{file}", clusterUsers, "/v1/clusters/cluster/access/kubeconfig", ""},
	{"POST /v1/projects/{id}/cluster-previews", projectWriters, "/v1/projects/project/cluster-previews", `{"name":"a","type":"KUBERNETES"}`},
	{"GET /v1/clusters/{id}/history", clusterReaders, "/v1/clusters/cluster/history", ""},
	{"GET /v1/clusters/{id}/usage", clusterReaders, "/v1/clusters/cluster/usage", ""},
	{"GET /v1/hosts/{id}/usage", staff, "/v1/hosts/host/usage", ""},
	{"GET /v1/vms/{id}/usage", vmReaders, "/v1/vms/vm/usage", ""},
	{"GET /v1/vms/{id}/console", vmOwners, "/v1/vms/vm/console", ""},

	{"GET /v1/tenants", allUsers, "", ""},
	{"POST /v1/tenants", admins, "", `{"name":"a"}`},
	{"GET /v1/tenants/{id}", vmReaders + " sibling-owner", "/v1/tenants/tenant", ""},
	{"DELETE /v1/tenants/{id}", admins, "/v1/tenants/tenant", ""},
	{"GET /v1/tenants/{id}/tasks", tenantReaders, "/v1/tenants/tenant/tasks", ""},
	{"GET /v1/tenants/{id}/resource-tickets", tenantReaders, "/v1/tenants/tenant/resource-tickets", ""},
	{"POST /v1/tenants/{id}/resource-tickets", admins, "/v1/tenants/tenant/resource-tickets", `{"name":"a","limits":[{"key":"vm","value":1,"unit":"COUNT"}]}`},
	{"GET /v1/resource-tickets/{id}", tenantReaders, "/v1/resource-tickets/resource-ticket", ""},
	{"PATCH /v1/resource-tickets/{id}", admins, "/v1/resource-tickets/resource-ticket", `{"limits":[{"key":"vm","value":7,"unit":"COUNT"}]}`},
	{"PATCH /v1/projects/{id}", tenantOwners, "/v1/projects/project", `{"limits":[{"key":"vm","value":7,"unit":"COUNT"}]}`},
	{"DELETE /v1/resource-tickets/{id}", admins, "/v1/resource-tickets/resource-ticket", ""},
	{"GET /v1/resource-tickets/{id}/tasks", tenantReaders, "/v1/resource-tickets/resource-ticket/tasks", ""},
	{"GET /v1/tenants/{id}/projects", vmReaders + " sibling-owner", "/v1/tenants/tenant/projects", ""},
	{"POST /v1/tenants/{id}/projects", tenantOwners, "/v1/tenants/tenant/projects", `{"name":"a","resourceTicket":{"name":"t","limits":[{"key":"vm","value":1,"unit":"COUNT"}]}}`},
	{"GET /v1/projects/{id}", vmReaders, "/v1/projects/project", ""},
	{"DELETE /v1/projects/{id}", tenantOwners, "/v1/projects/project", ""},
	{"GET /v1/projects/{id}/tasks", projectReaders, "/v1/projects/project/tasks", ""},

	{"GET /v1/projects/{id}/backups", vmReaders, "/v1/projects/project/backups", ""},
	{"GET /v1/clusters/{id}/backups", clusterReaders, "/v1/clusters/cluster/backups", ""},
	{"POST /v1/clusters/{id}/backups", clusterWriters, "/v1/clusters/cluster/backups", `{"name":"a"}`},
	{"PUT /v1/clusters/{id}/backup_schedule", clusterOwners, "/v1/clusters/cluster/backup_schedule", `{"keep":3}`},
	{"POST /v1/clusters/{id}/restore", clusterOwners, "/v1/clusters/cluster/restore", `{"backupId":"backup"}`},
	{"GET /v1/backups/{id}", clusterReaders, "/v1/backups/backup", ""},
	{"DELETE /v1/backups/{id}", clusterOwners, "/v1/backups/backup", ""},
	{"PUT /node/v1/backups/{id}", nodesOnly, "/node/v1/backups/backup", "data"},
	{"GET /node/v1/backups/{id}", nodesOnly, "/node/v1/backups/backup", ""},
	{"GET /replica/v1/backups/{id}", replicasOnly, "/replica/v1/backups/backup", ""},

	{"GET /v1/webhooks", allUsers, "", ""},
	{"POST /v1/webhooks", operators, "", `{"name":"a","url":"https://chat.example"}`},
	{"POST /v1/projects/{id}/webhooks", projectOwners, "/v1/projects/project/webhooks", `{"name":"a","url":"https://chat.example"}`},
	{"POST /v1/clusters/{id}/webhooks", clusterOwners, "/v1/clusters/cluster/webhooks", `{"name":"a","url":"https://chat.example"}`},
	{"GET /v1/webhooks/{id}", clusterOwners + staff, "/v1/webhooks/webhook", ""},
	{"POST /v1/webhooks/{id}/test", clusterOwners + operators, "/v1/webhooks/webhook/test", ""},
	{"DELETE /v1/webhooks/{id}", clusterOwners + operators, "/v1/webhooks/webhook", ""},

	{"GET /v1/flavors", allUsers, "", ""},
	{"POST /v1/flavors", operators, "", `{"name":"a","kind":"vm","cost":[{"key":"vm.cpu","value":1,"unit":"COUNT"}]}`},
	{"GET /v1/flavors/{id}", allUsers, "/v1/flavors/1000", ""},
	{"DELETE /v1/flavors/{id}", operators, "/v1/flavors/1000", ""},
	{"GET /v1/flavors/{id}/tasks", allUsers, "/v1/flavors/1000/tasks", ""},
	{"GET /v1/images", allUsers, "", ""},
	{"POST /v1/images", operators, "", ""},
	{"GET /v1/images/{id}", allUsers, "/v1/images/image", ""},
	{"DELETE /v1/images/{id}", operators, "/v1/images/image", ""},
	{"GET /v1/images/{id}/tasks", allUsers, "/v1/images/image/tasks", ""},
	{"GET /v1/availabilityzones", allUsers, "", ""},
	{"POST /v1/availabilityzones", operators, "", `{"name":"a"}`},
	{"GET /v1/availabilityzones/{id}", allUsers, "/v1/availabilityzones/availability-zone", ""},
	{"DELETE /v1/availabilityzones/{id}", operators, "/v1/availabilityzones/availability-zone", ""},
	{"GET /v1/availabilityzones/{id}/tasks", allUsers, "/v1/availabilityzones/availability-zone/tasks", ""},
	{"GET /v1/clusters/{id}/pools", clusterReaders, "/v1/clusters/cluster/pools", ""},
	{"POST /v1/clusters/{id}/pools", clusterWriters, "/v1/clusters/cluster/pools", `{"name":"db"}`},
	{"POST /v1/clusters/{id}/pools/{pool}/resize", clusterWriters, "/v1/clusters/cluster/pools/db/resize", `{"autoscaling":{"max":3}}`},
	{"DELETE /v1/clusters/{id}/pools/{pool}", clusterWriters, "/v1/clusters/cluster/pools/db", ""},
	{"POST /v1/clusters/{id}/actions", clusterWriters, "/v1/clusters/cluster/actions", `{"name":"switchover"}`},
	{"POST /v1/clusters/{id}/logins", clusterOwners, "/v1/clusters/cluster/logins", `{"name":"shop"}`},
	{"DELETE /v1/clusters/{id}/logins/{login}", clusterOwners, "/v1/clusters/cluster/logins/shop", ""},
	{"GET /v1/warm-pools", staff, "", ""},
	{"POST /v1/warm-pools", operators, "", `{"name":"a","type":"KUBERNETES","size":2}`},
	{"GET /v1/warm-pools/{id}", staff, "/v1/warm-pools/warm-pool", ""},
	{"GET /v1/warm-pools/{id}/clusters", staff, "/v1/warm-pools/warm-pool/clusters", ""},
	{"GET /v1/warm-pools/{id}/tasks", staff, "/v1/warm-pools/warm-pool/tasks", ""},
	{"POST /v1/warm-pools/{id}/resize", operators, "/v1/warm-pools/warm-pool/resize", `{"size":3}`},
	{"DELETE /v1/warm-pools/{id}", operators, "/v1/warm-pools/warm-pool", ""},
	{"GET /v1/hosts/{id}", staff, "/v1/hosts/host", ""},
	{"PATCH /v1/hosts/{id}", operators, "/v1/hosts/host", `{"username":"root"}`},
	{"DELETE /v1/hosts/{id}", operators, "/v1/hosts/host", ""},
	{"POST /v1/hosts/{id}/suspend", operators, "/v1/hosts/host/suspend", ""},
	{"POST /v1/hosts/{id}/resume", operators, "/v1/hosts/host/resume", ""},
	{"POST /v1/hosts/{id}/enter_maintenance", operators, "/v1/hosts/host/enter_maintenance", ""},
	{"POST /v1/hosts/{id}/exit_maintenance", operators, "/v1/hosts/host/exit_maintenance", ""},
	{"GET /v1/hosts/{id}/vms", staff, "/v1/hosts/host/vms", ""},
	{"GET /v1/hosts/{id}/tasks", staff, "/v1/hosts/host/tasks", ""},
	{"GET /v1/datastores", staff, "", ""},
	{"GET /v1/datastores/{id}", staff, "/v1/datastores/datastore", ""},
	{"GET /v1/replicas", allUsers, "", ""},
	{"GET /v1/replicas/{id}", allUsers, "/v1/replicas/replica", ""},
	{"GET /v1/orphans", staff, "", ""},
	{"GET /v1/orphans/{id}", staff, "/v1/orphans/orphan", ""},
	{"DELETE /v1/orphans/{id}", operators, "/v1/orphans/orphan", ""},
	{"GET /v1/subnets", allUsers, "", ""},
	{"POST /v1/subnets", operators, "", `{"name":"a","portGroups":{"names":["br0"]}}`},
	{"GET /v1/subnets/{id}", allUsers, "/v1/subnets/subnet", ""},
	{"DELETE /v1/subnets/{id}", operators, "/v1/subnets/subnet", ""},
	{"POST /v1/subnets/{id}/set_default", operators, "/v1/subnets/subnet/set_default", ""},

	{"GET /v1/deployments", staff, "", ""},
	{"GET /v1/deployments/{id}", staff, "/v1/deployments/deployment", ""},
	{"PATCH /v1/deployments/{id}", operators, "/v1/deployments/deployment", `{"egress":{"trustBundle":"pem"}}`},
	{"GET /v1/deployments/{id}/size", staff, "/v1/deployments/deployment/size", ""},
	{"GET /v1/deployments/{id}/hosts", staff, "/v1/deployments/deployment/hosts", ""},
	{"POST /v1/deployments/{id}/hosts", operators, "/v1/deployments/deployment/hosts", `{"address":"unix:/run/lxd","usageTags":["CLOUD"]}`},
	{"GET /v1/deployments/{id}/vms", staff, "/v1/deployments/deployment/vms", ""},
	{"POST /v1/deployments/{id}/enable_cluster_type", operators, "/v1/deployments/deployment/enable_cluster_type", `{"type":"KUBERNETES","imageId":"image"}`},
	{"POST /v1/deployments/{id}/disable_cluster_type", operators, "/v1/deployments/deployment/disable_cluster_type", `{"type":"KUBERNETES"}`},

	{"GET /v1/projects/{id}/clusters", vmReaders, "/v1/projects/project/clusters", ""},
	{"POST /v1/projects/{id}/clusters", projectWriters, "/v1/projects/project/clusters", `{"name":"a","type":"KUBERNETES"}`},
	{"GET /v1/clusters/{id}", clusterReaders, "/v1/clusters/cluster", ""},
	{"PATCH /v1/clusters/{id}", clusterOwners, "/v1/clusters/cluster", `{"egress":{"proxy":{"httpProxy":"http://proxy"}}}`},
	{"POST /v1/clusters/{id}/resize", clusterWriters, "/v1/clusters/cluster/resize", `{"newWorkerCount":3}`},
	{"POST /v1/clusters/{id}/change_version", clusterWriters, "/v1/clusters/cluster/change_version", `{"newImageId":"image"}`},
	{"POST /v1/clusters/{id}/resume", clusterWriters, "/v1/clusters/cluster/resume", ""},
	{"DELETE /v1/clusters/{id}", clusterWriters, "/v1/clusters/cluster", ""},
	{"GET /v1/cluster-types", allUsers, "", ""},
	{"GET /v1/clusters/{id}/type", clusterReaders, "/v1/clusters/cluster/type", ""},
	{"GET /v1/clusters/{id}/vms", clusterReaders, "/v1/clusters/cluster/vms", ""},
	{"GET /v1/clusters/{id}/tasks", clusterReaders, "/v1/clusters/cluster/tasks", ""},
	{"POST /v1/clusters/{id}/credentials", clusterUsers, "/v1/clusters/cluster/credentials", ""},
	{"POST /v1/clusters/{id}/break_glass", clusterOwners, "/v1/clusters/cluster/break_glass", `{"reason":"outage"}`},
	{"GET /v1/projects/{id}/vms", vmReaders, "/v1/projects/project/vms", ""},
	{"GET /v1/vms/{id}", vmReaders, "/v1/vms/vm", ""},
	{"GET /v1/vms/{id}/tasks", vmReaders, "/v1/vms/vm/tasks", ""},
	{"POST /v1/projects/{id}/vms", projectWriters, "/v1/projects/project/vms", `{"name":"a","flavor":"f","sourceImageId":"image","attachedDisks":[{"name":"d","kind":"ephemeral-disk","flavor":"f","bootDisk":true}]}`},
	{"DELETE /v1/vms/{id}", vmWriters, "/v1/vms/vm", ""},
	{"POST /v1/vms/{id}/start", vmWriters, "/v1/vms/vm/start", ""},
	{"POST /v1/vms/{id}/stop", vmWriters, "/v1/vms/vm/stop", ""},
	{"POST /v1/vms/{id}/restart", vmWriters, "/v1/vms/vm/restart", ""},
	{"POST /v1/vms/{id}/resize", vmWriters, "/v1/vms/vm/resize", `{"flavor":"large"}`},
	{"POST /v1/vms/{id}/suspend", vmWriters, "/v1/vms/vm/suspend", ""},
	{"POST /v1/vms/{id}/resume", vmWriters, "/v1/vms/vm/resume", ""},
	{"POST /v1/vms/{id}/attach_disk", projectWriters, "/v1/vms/vm/attach_disk", `{"diskId":"persistent-disk"}`},
	{"POST /v1/vms/{id}/detach_disk", projectWriters, "/v1/vms/vm/detach_disk", `{"diskId":"persistent-disk"}`},
	{"POST /v1/vms/{id}/set_metadata", vmWriters, "/v1/vms/vm/set_metadata", `{"metadata":{"a":"b"}}`},
	{"POST /v1/vms/{id}/tags", vmWriters, "/v1/vms/vm/tags", `{"value":"t"}`},
	{"POST /v1/vms/{id}/attach_iso", vmWriters, "/v1/vms/vm/attach_iso", ""},
	{"POST /v1/vms/{id}/detach_iso", vmWriters, "/v1/vms/vm/detach_iso", ""},
	{"GET /v1/vms/{id}/mks_ticket", vmWriters, "/v1/vms/vm/mks_ticket", ""},
	{"POST /v1/vms/{id}/create_image", vmWriters, "/v1/vms/vm/create_image", `{"name":"i","replicationType":"EAGER"}`},
	{"GET /v1/vms/{id}/subnets", vmReaders, "/v1/vms/vm/subnets", ""},
	{"GET /v1/projects/{id}/disks", projectReaders, "/v1/projects/project/disks", ""},
	{"POST /v1/projects/{id}/disks", projectWriters, "/v1/projects/project/disks", `{"name":"a","kind":"persistent-disk","flavor":"f","capacityGb":1}`},
	{"GET /v1/disks/{id}", projectReaders, "/v1/disks/persistent-disk", ""},
	{"POST /v1/disks/{id}/resize", projectWriters, "/v1/disks/persistent-disk/resize", `{"capacityGb":2}`},
	{"POST /v1/disks/{id}/copy", projectWriters, "/v1/disks/persistent-disk/copy", `{"name":"a"}`},
	{"POST /v1/disks/{id}/assign", projectWriters, "/v1/disks/persistent-disk/assign", `{"clusterId":"cluster"}`},
	{"DELETE /v1/disks/{id}", projectWriters, "/v1/disks/persistent-disk", ""},
	{"GET /v1/disks/{id}/tasks", projectReaders, "/v1/disks/persistent-disk/tasks", ""},
	{"POST /v1/projects/{id}/monitoring/credentials", projectWriters + " tenant-viewer project-viewer", "/v1/projects/project/monitoring/credentials", ""},
	{"GET /cluster/v1/metrics", addOnsOnly, "", ""},
	{"GET /cluster/v1/volumes", addOnsOnly, "", ""},
	{"POST /cluster/v1/volumes", addOnsOnly, "", ""},
	{"POST /cluster/v1/volumes/{id}/attach", addOnsOnly, "", ""},
	{"POST /cluster/v1/volumes/{id}/detach", addOnsOnly, "", ""},
	{"POST /cluster/v1/volumes/{id}/resize", addOnsOnly, "", ""},
	{"DELETE /cluster/v1/volumes/{id}", addOnsOnly, "", ""},

	{"POST /v1/tenants/{id}/set_security_groups", tenantOwners, "/v1/tenants/tenant/set_security_groups", `{"items":["a"]}`},
	{"GET /v1/tenants/{id}/quota", tenantReaders, "/v1/tenants/tenant/quota", ""},
	{"PUT /v1/tenants/{id}/quota", admins, "/v1/tenants/tenant/quota", `{"vm":{"limit":3,"unit":"COUNT"}}`},
	{"PATCH /v1/tenants/{id}/quota", admins, "/v1/tenants/tenant/quota", `{"vm":{"limit":3,"unit":"COUNT"}}`},
	{"DELETE /v1/tenants/{id}/quota", admins, "/v1/tenants/tenant/quota", `{"vm":{}}`},
	{"POST /v1/projects/{id}/set_security_groups", projectOwners, "/v1/projects/project/set_security_groups", `{"items":["a"]}`},
	{"GET /v1/projects/{id}/quota", projectReaders, "/v1/projects/project/quota", ""},
	{"PUT /v1/projects/{id}/quota", tenantOwners, "/v1/projects/project/quota", `{"vm":{"limit":3,"unit":"COUNT"}}`},
	{"PATCH /v1/projects/{id}/quota", tenantOwners, "/v1/projects/project/quota", `{"vm":{"limit":3,"unit":"COUNT"}}`},
	{"DELETE /v1/projects/{id}/quota", tenantOwners, "/v1/projects/project/quota", `{"vm":{}}`},
	{"GET /v1/tenants/{id}/addresses", tenantReaders, "/v1/tenants/tenant/addresses", ""},
	{"PUT /v1/tenants/{id}/address_limit", operators, "/v1/tenants/tenant/address_limit", `{"limit":"25%"}`},
	{"GET /v1/tenants/{id}/iam", tenantReaders, "/v1/tenants/tenant/iam", ""},
	{"POST /v1/tenants/{id}/iam", tenantOwners, "/v1/tenants/tenant/iam", `[{"principal":"bob","roles":["viewer"]}]`},
	{"PATCH /v1/tenants/{id}/iam", tenantOwners, "/v1/tenants/tenant/iam", `{"principal":"ada","action":"ADD","role":"viewer"}`},
	{"GET /v1/projects/{id}/iam", projectReaders, "/v1/projects/project/iam", ""},
	{"POST /v1/projects/{id}/iam", projectOwners, "/v1/projects/project/iam", `[{"principal":"bob","roles":["viewer"]}]`},
	{"PATCH /v1/projects/{id}/iam", projectOwners, "/v1/projects/project/iam", `{"principal":"ada","action":"ADD","role":"viewer"}`},
	{"GET /v1/images/{id}/iam", allUsers, "/v1/images/image/iam", ""},
	{"POST /v1/images/{id}/iam", admins, "/v1/images/image/iam", `[{"principal":"bob","roles":["viewer"]}]`},
	{"PATCH /v1/images/{id}/iam", admins, "/v1/images/image/iam", `{"principal":"ada","action":"ADD","role":"viewer"}`},
	{"POST /v1/hosts/{id}/check", operators, "/v1/hosts/host/check", ""},
	{"POST /v1/host-checks", operators, "", `{"address":"h","usageTags":["CLOUD"]}`},
	{"GET /v1/host-credentials", staff, "", ""},
	{"POST /v1/hosts/{id}/provision", operators, "/v1/hosts/host/provision", ""},
	{"POST /v1/hosts/{id}/set_availability_zone", operators, "/v1/hosts/host/set_availability_zone", `{"availabilityZoneId":"z"}`},
	{"PATCH /v1/subnets/{id}", operators, "/v1/subnets/subnet", `{"name":"b"}`},
	{"POST /v1/subnets/{id}/set_portgroups", operators, "/v1/subnets/subnet/set_portgroups", `{"items":["a"]}`},
	{"GET /v1/portgroups", staff, "", ""},
	{"GET /v1/portgroups/{id}", staff, "/v1/portgroups/br0", ""},
	{"POST /v1/clusters/{id}/add-ons", clusterWriters, "/v1/clusters/cluster/add-ons", `{"enable":["ingress"]}`},
	{"POST /v1/clusters/{id}/trigger_maintenance", clusterWriters, "/v1/clusters/cluster/trigger_maintenance", ""},
	{"POST /v1/deployments/{id}/set_security_groups", admins, "/v1/deployments/deployment/set_security_groups", `{"items":["a"]}`},
	{"POST /v1/deployments/{id}/set_image_datastores", operators, "/v1/deployments/deployment/set_image_datastores", `{"items":["a"]}`},
	{"POST /v1/deployments/{id}/sync_hosts_config", operators, "/v1/deployments/deployment/sync_hosts_config", ""},
	{"POST /v1/deployments/{id}/pause_system", operators, "/v1/deployments/deployment/pause_system", ""},
	{"POST /v1/deployments/{id}/pause_background_tasks", operators, "/v1/deployments/deployment/pause_background_tasks", ""},
	{"POST /v1/deployments/{id}/resume_system", operators, "/v1/deployments/deployment/resume_system", ""},
	{"GET /v1/system/info", staff, "", ""},

	{"GET /v1/tasks", allUsers, "", ""},
	{"GET /v1/tasks/{id}", clusterReaders, "/v1/tasks/task", ""},
	{"GET /v1/tasks/{id}/events", clusterReaders, "/v1/tasks/task/events", ""},
	{"POST /v1/tasks/{id}/cancel", clusterWriters, "/v1/tasks/task/cancel", ""},

	{"GET /afd/vecs/ssl", anyone, "", ""},
	{"POST /openidconnect/token", anyone, "", `grant_type=password`},
	{"POST /v1/auth/login", anyone, "", `{}`},
	{"POST /v1/auth/login/start", anyone, "", `{"provider":"a"}`},
	{"GET /v1/auth/whoami", allUsers, "", ""},
	{"GET /v1/auth/access", allUsers, "/v1/auth/access?kind=image&object=image", ""},
	{"GET /v1/auth/can-i", allUsers, "/v1/auth/can-i?permission=view", ""},
	{"POST /v1/auth/password", allUsers, "", `{"password":"a","newPassword":"b"}`},
	{"POST /v1/auth/rotate_signing_key", admins, "", ""},
	{"GET /v1/auth/tokens", allUsers, "", ""},
	{"GET /v1/auth/tokens/{id}", projectOwners + auditors, "/v1/auth/tokens/token", ""},
	{"DELETE /v1/auth/tokens/{id}", projectOwners, "/v1/auth/tokens/token", ""},
	{"GET /v1/users", auditors, "", ""},
	{"POST /v1/users", admins, "", `{"name":"a","password":"b"}`},
	{"GET /v1/users/{id}", auditors, "/v1/users/user", ""},
	{"PATCH /v1/users/{id}", admins, "/v1/users/user", `{"disabled":true}`},
	{"DELETE /v1/users/{id}", admins, "/v1/users/user", ""},
	{"GET /v1/audit", auditors, "", ""},
	{"GET /v1/audit/{id}", auditors, "/v1/audit/audit-entry", ""},
	{"GET /v1/projects/{id}/service-accounts", projectReaders, "/v1/projects/project/service-accounts", ""},
	{"POST /v1/projects/{id}/service-accounts", projectOwners, "/v1/projects/project/service-accounts", `{"name":"a"}`},
	{"GET /v1/service-accounts/{id}", projectReaders, "/v1/service-accounts/service-account", ""},
	{"DELETE /v1/service-accounts/{id}", projectOwners, "/v1/service-accounts/service-account", ""},
	{"POST /v1/service-accounts/{id}/tokens", projectOwners, "/v1/service-accounts/service-account/tokens", `{}`},
	{"GET /v1/deployments/{id}/iam", staff, "/v1/deployments/deployment/iam", ""},
	{"POST /v1/deployments/{id}/iam", admins, "/v1/deployments/deployment/iam", `[{"principal":"bob","roles":["viewer"]}]`},
	{"PATCH /v1/deployments/{id}/iam", admins, "/v1/deployments/deployment/iam", `{"principal":"ada","action":"ADD","role":"viewer"}`},
	{"GET /v1/clusters/{id}/iam", clusterReaders, "/v1/clusters/cluster/iam", ""},
	{"POST /v1/clusters/{id}/iam", clusterOwners, "/v1/clusters/cluster/iam", `[{"principal":"bob","roles":["viewer"]}]`},
	{"PATCH /v1/clusters/{id}/iam", clusterOwners, "/v1/clusters/cluster/iam", `{"principal":"ada","action":"ADD","role":"viewer"}`},
	{"GET /v1/vms/{id}/iam", vmReaders, "/v1/vms/vm/iam", ""},
	{"POST /v1/vms/{id}/iam", vmOwners, "/v1/vms/vm/iam", `[{"principal":"bob","roles":["viewer"]}]`},
	{"PATCH /v1/vms/{id}/iam", vmOwners, "/v1/vms/vm/iam", `{"principal":"ada","action":"ADD","role":"viewer"}`},

	{"POST /node/v1/register", anyone, "", `{"token":"once","csr":"csr"}`},
	{"POST /node/v1/renew", nodesOnly, "", `{"csr":"csr"}`},
	{"GET /node/v1/plan", nodesOnly, "", ""},
	{"POST /node/v1/report", nodesOnly, "", `{"nodeId":"1"}`},
	{"POST /node/v1/heartbeat", nodesOnly, "", `{"nodeId":"1"}`},

	{"GET /replica/v1/images/{id}", replicasOnly, "/replica/v1/images/image", ""},
}

func TestEveryRouteIsInTheTable(t *testing.T) {
	f := newFixture(t)
	var registered, listed []string
	for _, rt := range f.api.routes {
		registered = append(registered, rt.pattern)
	}
	for _, row := range table {
		listed = append(listed, row.pattern)
		i := slices.IndexFunc(f.api.routes, func(rt route) bool { return rt.pattern == row.pattern })
		if i < 0 {
			t.Errorf("%s is not registered", row.pattern)
		}
	}
	for _, pattern := range slices.AppendSeq(registered, maps.Keys(rules)) {
		if !slices.Contains(listed, pattern) {
			t.Errorf("%s is missing in the table", pattern)
		}
	}
}

// uploads reports whether the body of a route is a form with a file.
func uploads(pattern string) bool {
	return pattern == "POST /v1/images" || pattern == "POST /v1/vms/{id}/attach_iso"
}

// successOf returns the status with which a route answers a valid request.
func successOf(pattern string) int {
	if status, ok := withoutTask[pattern]; ok {
		return status
	}
	if strings.HasPrefix(pattern, "GET") || !strings.Contains(pattern, " /v1") || strings.HasSuffix(pattern, "/set_security_groups") {
		return http.StatusOK
	}
	return http.StatusCreated
}

func checkStatus(f *fixture, r reply, status int) {
	f.t.Helper()
	if r.StatusCode != status {
		f.t.Errorf("%s %s: status %d, want %d: %s", r.Request.Method, r.Request.URL.Path, r.StatusCode, status, r.text)
	}
}

// Each change calls its service with the id and the spec, and returns the task.
func TestServiceCalls(t *testing.T) {
	f := newFixture(t)
	want := map[string]string{
		"POST /v1/system/ca/start_rotation":                "StartRotation",
		"POST /v1/system/ca/finish_rotation":               "FinishRotation true",
		"POST /v1/auth/password":                           "ChangePassword administrator",
		"POST /v1/auth/rotate_signing_key":                 "RotateSigningKey",
		"DELETE /v1/auth/tokens/{id}":                      "RevokeToken token",
		"POST /v1/webhooks":                                "CreateSystemWebhook a",
		"POST /v1/projects/{id}/webhooks":                  "CreateProjectWebhook project a",
		"POST /v1/clusters/{id}/webhooks":                  "CreateClusterWebhook cluster a",
		"POST /v1/webhooks/{id}/test":                      "TestWebhook webhook",
		"DELETE /v1/webhooks/{id}":                         "DeleteWebhook webhook",
		"POST /v1/clusters/{id}/backups":                   "CreateBackup cluster a",
		"PUT /v1/clusters/{id}/backup_schedule":            "SetBackupSchedule cluster 3",
		"POST /v1/clusters/{id}/restore":                   "RestoreCluster cluster backup",
		"DELETE /v1/backups/{id}":                          "DeleteBackup backup",
		"POST /v1/users":                                   "CreateUser a",
		"PATCH /v1/users/{id}":                             "UpdateUser user",
		"DELETE /v1/users/{id}":                            "DeleteUser user",
		"POST /v1/projects/{id}/service-accounts":          "CreateServiceAccount project a",
		"DELETE /v1/service-accounts/{id}":                 "DeleteServiceAccount service-account",
		"POST /v1/deployments/{id}/iam":                    "SetRoles deployment deployment [{bob [viewer]}]",
		"PATCH /v1/deployments/{id}/iam":                   "SetRoles deployment deployment [{ada [owner viewer]}]",
		"POST /v1/clusters/{id}/iam":                       "SetRoles cluster cluster [{bob [viewer]}]",
		"PATCH /v1/clusters/{id}/iam":                      "SetRoles cluster cluster [{ada [owner viewer]}]",
		"POST /v1/vms/{id}/iam":                            "SetRoles vm vm [{bob [viewer]}]",
		"PATCH /v1/vms/{id}/iam":                           "SetRoles vm vm [{ada [owner viewer]}]",
		"POST /v1/tenants/{id}/set_security_groups":        "SetTenantGroups tenant [a]",
		"PUT /v1/tenants/{id}/quota":                       "SetTenantQuota tenant [{vm 3 COUNT}]",
		"PATCH /v1/tenants/{id}/quota":                     "SetTenantQuota tenant [{vm.cpu 2 COUNT} {vm 3 COUNT}]",
		"DELETE /v1/tenants/{id}/quota":                    "SetTenantQuota tenant [{vm.cpu 2 COUNT}]",
		"POST /v1/projects/{id}/set_security_groups":       "SetProjectGroups project [a]",
		"PUT /v1/projects/{id}/quota":                      "SetProjectQuota project [{vm 3 COUNT}]",
		"PATCH /v1/projects/{id}/quota":                    "SetProjectQuota project [{vm.cpu 2 COUNT} {vm 3 COUNT}]",
		"DELETE /v1/projects/{id}/quota":                   "SetProjectQuota project [{vm.cpu 2 COUNT}]",
		"PUT /v1/tenants/{id}/address_limit":               "SetAddressLimit tenant 25%",
		"POST /v1/tenants/{id}/iam":                        "SetRoles tenant tenant [{bob [viewer]}]",
		"PATCH /v1/tenants/{id}/iam":                       "SetRoles tenant tenant [{ada [owner viewer]}]",
		"POST /v1/projects/{id}/iam":                       "SetRoles project project [{bob [viewer]}]",
		"PATCH /v1/projects/{id}/iam":                      "SetRoles project project [{ada [owner viewer]}]",
		"POST /v1/images/{id}/iam":                         "SetRoles image image [{bob [viewer]}]",
		"PATCH /v1/images/{id}/iam":                        "SetRoles image image [{ada [owner viewer]}]",
		"POST /v1/hosts/{id}/provision":                    "SyncHost host",
		"PATCH /v1/hosts/{id}":                             "UpdateHost host root",
		"POST /v1/hosts/{id}/set_availability_zone":        "SetHostZone host z",
		"PATCH /v1/subnets/{id}":                           "UpdateSubnet subnet b",
		"POST /v1/subnets/{id}/set_portgroups":             "SetPortGroups subnet [a]",
		"POST /v1/clusters/{id}/add-ons":                   "ChangeAddOns cluster ingress",
		"POST /v1/clusters/{id}/trigger_maintenance":       "TriggerMaintenance cluster",
		"POST /v1/deployments/{id}/set_security_groups":    "SetDeploymentGroups [a]",
		"POST /v1/deployments/{id}/set_image_datastores":   "SetImageDatastores [a]",
		"POST /v1/deployments/{id}/sync_hosts_config":      "SyncHosts",
		"POST /v1/deployments/{id}/pause_system":           "PauseSystem",
		"POST /v1/deployments/{id}/pause_background_tasks": "PauseBackgroundTasks",
		"POST /v1/deployments/{id}/resume_system":          "ResumeSystem",
		"POST /v1/tenants":                                 "CreateTenant a",
		"DELETE /v1/tenants/{id}":                          "DeleteTenant tenant",
		"POST /v1/tenants/{id}/resource-tickets":           "CreateResourceTicket tenant a",
		"PATCH /v1/resource-tickets/{id}":                  "UpdateResourceTicket resource-ticket 7",
		"PATCH /v1/projects/{id}":                          "UpdateProject project 7",
		"DELETE /v1/resource-tickets/{id}":                 "DeleteResourceTicket resource-ticket",
		"POST /v1/tenants/{id}/projects":                   "CreateProject tenant a",
		"DELETE /v1/projects/{id}":                         "DeleteProject project",
		"POST /v1/flavors":                                 "CreateFlavor a",
		"DELETE /v1/flavors/{id}":                          "DeleteFlavor 1000",
		"DELETE /v1/images/{id}":                           "DeleteImage image",
		"POST /v1/availabilityzones":                       "CreateZone a",
		"DELETE /v1/availabilityzones/{id}":                "DeleteZone availability-zone",
		"POST /v1/clusters/{id}/pools":                     "CreatePool cluster db",
		"POST /v1/clusters/{id}/pools/{pool}/resize":       "ResizePool cluster db &{0 3 0}",
		"DELETE /v1/clusters/{id}/pools/{pool}":            "DeletePool cluster db {false 0}",
		"POST /v1/clusters/{id}/actions":                   "RunAction cluster switchover",
		"DELETE /v1/clusters/{id}/logins/{login}":          "DeleteLogin cluster shop",
		"POST /v1/warm-pools":                              "CreateWarmPool a 2",
		"POST /v1/warm-pools/{id}/resize":                  "ResizeWarmPool warm-pool 3",
		"DELETE /v1/warm-pools/{id}":                       "DeleteWarmPool warm-pool",
		"DELETE /v1/hosts/{id}":                            "DeleteHost host",
		"DELETE /v1/orphans/{id}":                          "RemoveOrphan orphan",
		"POST /v1/subnets":                                 "CreateSubnet a",
		"DELETE /v1/subnets/{id}":                          "DeleteSubnet subnet",
		"POST /v1/subnets/{id}/set_default":                "SetDefaultSubnet subnet",
		"POST /v1/deployments/{id}/hosts":                  "CreateHost unix:/run/lxd",
		"POST /v1/deployments/{id}/enable_cluster_type":    "EnableClusterType KUBERNETES image",
		"POST /v1/deployments/{id}/disable_cluster_type":   "DisableClusterType KUBERNETES",
		"POST /v1/projects/{id}/clusters":                  "CreateCluster project a",
		"DELETE /v1/clusters/{id}":                         "DeleteCluster cluster",
		"POST /v1/clusters/{id}/resize":                    "ResizeCluster cluster 3",
		"POST /v1/clusters/{id}/change_version":            "ChangeClusterVersion cluster image",
		"POST /v1/clusters/{id}/resume":                    "ResumeCluster cluster {false 0}",
		"POST /v1/tasks/{id}/cancel":                       "CancelTask task",
		"POST /v1/hosts/{id}/suspend":                      "SuspendHost host",
		"POST /v1/hosts/{id}/resume":                       "ResumeHost host",
		"POST /v1/hosts/{id}/enter_maintenance":            "EnterMaintenance host",
		"POST /v1/hosts/{id}/exit_maintenance":             "ExitMaintenance host",
		"POST /v1/projects/{id}/vms":                       "CreateVM project a",
		"DELETE /v1/vms/{id}":                              "DeleteVM vm",
		"POST /v1/vms/{id}/start":                          "StartVM vm",
		"POST /v1/vms/{id}/stop":                           "StopVM vm",
		"POST /v1/vms/{id}/restart":                        "RestartVM vm",
		"POST /v1/vms/{id}/resize":                         "ResizeVM vm large",
		"POST /v1/vms/{id}/suspend":                        "SuspendVM vm",
		"POST /v1/vms/{id}/resume":                         "ResumeVM vm",
		"POST /v1/vms/{id}/attach_disk":                    "AttachDisk vm persistent-disk",
		"POST /v1/vms/{id}/detach_disk":                    "DetachDisk vm persistent-disk",
		"POST /v1/vms/{id}/set_metadata":                   "SetMetadata vm map[a:b]",
		"POST /v1/vms/{id}/tags":                           "AddTag vm t",
		"POST /v1/projects/{id}/disks":                     "CreateDisk project a",
		"POST /v1/disks/{id}/resize":                       "ResizeDisk persistent-disk 2",
		"POST /v1/disks/{id}/copy":                         "CopyDisk persistent-disk a",
		"POST /v1/disks/{id}/assign":                       "AssignDisk persistent-disk cluster",
		"DELETE /v1/disks/{id}":                            "DeleteDisk persistent-disk",
		"PATCH /v1/deployments/{id}":                       "UpdateDeployment pem",
		"PATCH /v1/clusters/{id}":                          "UpdateCluster cluster http://proxy",
		"POST /v1/vms/{id}/detach_iso":                     "DetachISO vm",
		"POST /v1/vms/{id}/create_image":                   "ImageOfVM vm i",
	}
	for _, row := range table {
		method, path, _ := strings.Cut(row.pattern, " ")
		if method == http.MethodGet || strings.HasPrefix(path, "/node") || row.allowed == addOnsOnly || uploads(row.pattern) || row.allowed == anyone ||
			withoutTask[row.pattern] != 0 || issuesCredential(path) || strings.HasSuffix(path, "/tokens") || strings.Contains(path, "check") {
			continue
		}
		if strings.HasSuffix(path, "/logins") { // it answers with the login
			continue
		}
		if row.path != "" {
			path = row.path
		}
		var body any
		if row.body != "" {
			body = row.body
		}
		task := parse[model.Task](f, f.do(method, path, "admin", body), successOf(row.pattern))
		if task.Kind != "task" || task.SelfLink != "/v1/tasks/task-1" {
			t.Errorf("%s: got task %+v, want kind task and its link", row.pattern, task)
		}
		calls := f.ops.all()
		if got := calls[len(calls)-1]; got != want[row.pattern] {
			t.Errorf("%s: got call %q, want %q", row.pattern, got, want[row.pattern])
		}
		delete(want, row.pattern)
	}
	if len(want) > 0 {
		t.Errorf("these routes are missing in the table: %v", want)
	}
}
