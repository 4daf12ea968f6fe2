package api

import (
	"fmt"

	"github.com/pleiad/pleiad/internal/rules/policy"
)

// rule says who may call a route.
type rule struct {
	audience audience
	// Users need permission on the object that {id} names, or on the system if on is nil.
	permission policy.Permission
	on         locator
}

func need(p policy.Permission, on locator) rule { return rule{user, p, on} }

func onSystem(p policy.Permission) rule { return need(p, nil) }

// anyUser is for routes that show only what belongs to the caller, or to everyone.
var anyUser = onSystem(policy.Find)

// rules has an entry for every route; the server does not start otherwise. Two more checks
// apply to all routes: lists contain only objects that the caller may find, and the caller
// needs a permission on each object that the body refers to (see referencesOf).
var rules = map[string]rule{
	"GET /healthz":                {audience: public},
	"GET /v1/auth":                {audience: public},
	"GET /v1/available":           {audience: public},
	"GET /v1/openapi.json":        {audience: public},
	"GET /v1/openapi.yaml":        {audience: public},
	"GET /afd/vecs/ssl":           {audience: public},
	"POST /node/v1/register":      {audience: public},
	"POST /v1/auth/login/start":   {audience: login},
	"POST /v1/auth/login":         {audience: login},
	"POST /openidconnect/token":   {audience: login},
	"POST /node/v1/renew":         {audience: node},
	"GET /node/v1/plan":           {audience: node},
	"GET /node/v1/link":           {audience: node},
	"GET /node/v1/calls/{id}":     {audience: node},
	"POST /node/v1/report":        {audience: node},
	"POST /node/v1/heartbeat":     {audience: node},
	"GET /replica/v1/images/{id}": {audience: replica},

	"GET /v1/info":                     anyUser,
	"GET /v1/auth/whoami":              anyUser,
	"GET /v1/auth/can-i":               anyUser,
	"GET /v1/auth/access":              anyUser, // its handler requires view on the object
	"POST /v1/auth/password":           anyUser,
	"GET /v1/status":                   onSystem(policy.View),
	"GET /v1/system/info":              onSystem(policy.View),
	"GET /metrics":                     onSystem(policy.View),
	"GET /v1/system/backup":            onSystem(policy.Administer),
	"GET /v1/system/seal-keys":         onSystem(policy.Administer),
	"POST /v1/auth/provider-checks":    onSystem(policy.Administer),
	"POST /v1/auth/rotate_signing_key": onSystem(policy.Administer),

	"GET /v1/setup":        anyUser, // its handler shows only what the caller may know
	"POST /v1/setup":       {audience: login},
	"POST /v1/setup/check": {audience: login},
	"POST /v1/setup/links": onSystem(policy.Administer),

	"POST /v1/session":         {audience: login},
	"GET /v1/session/start":    {audience: login},
	"GET /v1/session/callback": {audience: login},
	"GET /v1/session":          anyUser,
	"DELETE /v1/session":       anyUser,
	"GET /v1/events":           anyUser,

	"POST /v1/clusters/{id}/kubeconfig":                need(policy.Connect, clusters),
	"GET /v1/clusters/{id}/kubeconfig":                 need(policy.Connect, clusters),
	"GET /v1/clusters/{id}/access/{file}":              need(policy.Connect, clusters),
	"GET /v1/kubectl/.well-known/openid-configuration": {audience: public},
	"POST /v1/kubectl/token":                           {audience: login}, // its handler requires connect on the cluster

	"POST /v1/projects/{id}/docker/credentials": dockerRule,

	"POST /v1/projects/{id}/cluster-previews": need(policy.Create, projects),
	"GET /v1/clusters/{id}/health":            need(policy.View, clusters),
	"GET /v1/clusters/{id}/history":           need(policy.View, clusters),
	"GET /v1/clusters/{id}/usage":             need(policy.View, clusters),
	"GET /v1/hosts/{id}/usage":                need(policy.View, hosts),
	"GET /v1/vms/{id}/usage":                  need(policy.View, vms),
	"GET /v1/vms/{id}/console":                need(policy.Console, vms),

	"GET /v1/system/ca":                  onSystem(policy.View),
	"POST /v1/system/ca/start_rotation":  onSystem(policy.Administer),
	"POST /v1/system/ca/finish_rotation": onSystem(policy.Administer),

	"GET /v1/auth/tokens":         anyUser,
	"POST /v1/auth/tokens":        anyUser,
	"GET /v1/auth/tokens/{id}":    need(policy.View, tokens),
	"DELETE /v1/auth/tokens/{id}": need(policy.Delete, tokens),

	"GET /v1/users":         onSystem(policy.Audit),
	"POST /v1/users":        onSystem(policy.Administer),
	"GET /v1/users/{id}":    need(policy.View, users),
	"PATCH /v1/users/{id}":  need(policy.Change, users),
	"DELETE /v1/users/{id}": need(policy.Delete, users),

	"GET /v1/audit":      onSystem(policy.Audit),
	"GET /v1/audit/{id}": need(policy.View, auditEntries),

	"GET /v1/deployments":                              onSystem(policy.View),
	"GET /v1/deployments/{id}":                         onSystem(policy.View),
	"GET /v1/deployments/{id}/size":                    onSystem(policy.View),
	"GET /v1/deployments/{id}/vms":                     onSystem(policy.View),
	"GET /v1/deployments/{id}/hosts":                   onSystem(policy.View),
	"GET /v1/deployments/{id}/iam":                     onSystem(policy.View),
	"POST /v1/deployments/{id}/hosts":                  onSystem(policy.Create),
	"PATCH /v1/deployments/{id}":                       onSystem(policy.Change),
	"POST /v1/deployments/{id}/sync_hosts_config":      onSystem(policy.Change),
	"POST /v1/deployments/{id}/enable_cluster_type":    onSystem(policy.Change),
	"POST /v1/deployments/{id}/disable_cluster_type":   onSystem(policy.Change),
	"POST /v1/deployments/{id}/set_image_datastores":   onSystem(policy.Change),
	"POST /v1/deployments/{id}/pause_system":           onSystem(policy.Change),
	"POST /v1/deployments/{id}/pause_background_tasks": onSystem(policy.Change),
	"POST /v1/deployments/{id}/resume_system":          onSystem(policy.Change),
	"POST /v1/deployments/{id}/set_security_groups":    onSystem(policy.Grant),
	"POST /v1/deployments/{id}/iam":                    onSystem(policy.Grant),
	"PATCH /v1/deployments/{id}/iam":                   onSystem(policy.Grant),

	"GET /v1/host-credentials":                  onSystem(policy.View),
	"POST /v1/host-checks":                      onSystem(policy.Create),
	"GET /v1/hosts/{id}":                        need(policy.View, hosts),
	"GET /v1/hosts/{id}/vms":                    need(policy.View, hosts),
	"GET /v1/hosts/{id}/tasks":                  need(policy.View, hosts),
	"PATCH /v1/hosts/{id}":                      need(policy.Change, hosts),
	"POST /v1/hosts/{id}/suspend":               need(policy.Change, hosts),
	"POST /v1/hosts/{id}/resume":                need(policy.Change, hosts),
	"POST /v1/hosts/{id}/enter_maintenance":     need(policy.Change, hosts),
	"POST /v1/hosts/{id}/exit_maintenance":      need(policy.Change, hosts),
	"POST /v1/hosts/{id}/provision":             need(policy.Change, hosts),
	"POST /v1/hosts/{id}/set_availability_zone": need(policy.Change, hosts),
	"POST /v1/hosts/{id}/trial":                 need(policy.Change, hosts),
	"POST /v1/hosts/{id}/check":                 need(policy.Change, hosts),
	"DELETE /v1/hosts/{id}":                     need(policy.Delete, hosts),

	"GET /v1/machines":            onSystem(policy.View),
	"GET /v1/machines/{id}":       need(policy.View, machines),
	"DELETE /v1/machines/{id}":    need(policy.Delete, machines),
	"POST /v1/join-tokens":        onSystem(policy.Create),
	"POST /v1/hosts/{id}/release": need(policy.Change, hosts),
	// The handlers of these require a join token, or the key of a machine.
	"POST /machine/v1/join":  {audience: public},
	"POST /machine/v1/hello": {audience: public},
	"GET /machine/v1/link":   {audience: public},

	"GET /v1/datastores":      onSystem(policy.View),
	"GET /v1/datastores/{id}": need(policy.View, datastores),

	"GET /v1/portgroups":      onSystem(policy.View),
	"GET /v1/portgroups/{id}": need(policy.View, portGroups),

	"GET /v1/orphans":         onSystem(policy.View),
	"GET /v1/orphans/{id}":    need(policy.View, orphans),
	"DELETE /v1/orphans/{id}": need(policy.Delete, orphans),

	"GET /v1/replicas":      anyUser,
	"GET /v1/replicas/{id}": need(policy.View, replicas),

	"GET /v1/flavors":            anyUser,
	"POST /v1/flavors":           onSystem(policy.Create),
	"GET /v1/flavors/{id}":       need(policy.View, flavors),
	"GET /v1/flavors/{id}/tasks": need(policy.View, flavors),
	"DELETE /v1/flavors/{id}":    need(policy.Delete, flavors),

	"GET /v1/availabilityzones":            anyUser,
	"POST /v1/availabilityzones":           onSystem(policy.Create),
	"GET /v1/availabilityzones/{id}":       need(policy.View, zones),
	"GET /v1/availabilityzones/{id}/tasks": need(policy.View, zones),
	"DELETE /v1/availabilityzones/{id}":    need(policy.Delete, zones),

	"GET /v1/warm-pools":               onSystem(policy.View),
	"POST /v1/warm-pools":              onSystem(policy.Create),
	"GET /v1/warm-pools/{id}":          need(policy.View, warmPools),
	"GET /v1/warm-pools/{id}/clusters": need(policy.View, warmPools),
	"GET /v1/warm-pools/{id}/tasks":    need(policy.View, warmPools),
	"POST /v1/warm-pools/{id}/resize":  need(policy.Change, warmPools),
	"DELETE /v1/warm-pools/{id}":       need(policy.Delete, warmPools),

	"GET /v1/subnets":                      anyUser,
	"POST /v1/subnets":                     onSystem(policy.Create),
	"GET /v1/subnets/{id}":                 need(policy.View, subnets),
	"PATCH /v1/subnets/{id}":               need(policy.Change, subnets),
	"POST /v1/subnets/{id}/set_portgroups": need(policy.Change, subnets),
	"POST /v1/subnets/{id}/set_default":    need(policy.Change, subnets),
	"DELETE /v1/subnets/{id}":              need(policy.Delete, subnets),

	"GET /v1/images":                anyUser,
	"POST /v1/images":               onSystem(policy.Create),
	"GET /v1/images/{id}":           need(policy.View, images),
	"GET /v1/images/{id}/tasks":     need(policy.View, images),
	"GET /v1/images/{id}/sbom":      need(policy.View, images),
	"POST /v1/images/{id}/roll_out": onSystem(policy.Change),
	"GET /v1/images/{id}/iam":       need(policy.View, images),
	"POST /v1/images/{id}/iam":      need(policy.Grant, images),
	"PATCH /v1/images/{id}/iam":     need(policy.Grant, images),
	"DELETE /v1/images/{id}":        need(policy.Delete, images),

	"GET /v1/tenants":                           anyUser,
	"POST /v1/tenants":                          onSystem(policy.Administer),
	"GET /v1/tenants/{id}":                      need(policy.Find, tenants),
	"GET /v1/tenants/{id}/projects":             need(policy.Find, tenants),
	"GET /v1/tenants/{id}/tasks":                need(policy.View, tenants),
	"GET /v1/tenants/{id}/resource-tickets":     need(policy.View, tenants),
	"GET /v1/tenants/{id}/quota":                need(policy.View, tenants),
	"GET /v1/tenants/{id}/addresses":            need(policy.View, tenants),
	"PUT /v1/tenants/{id}/address_limit":        onSystem(policy.Change), // operators manage the shared subnets
	"GET /v1/tenants/{id}/iam":                  need(policy.View, tenants),
	"POST /v1/tenants/{id}/projects":            need(policy.Create, tenants),
	"POST /v1/tenants/{id}/resource-tickets":    need(policy.Change, tenants),
	"PUT /v1/tenants/{id}/quota":                need(policy.Change, tenants),
	"PATCH /v1/tenants/{id}/quota":              need(policy.Change, tenants),
	"DELETE /v1/tenants/{id}/quota":             need(policy.Change, tenants),
	"POST /v1/tenants/{id}/set_security_groups": need(policy.Grant, tenants),
	"POST /v1/tenants/{id}/iam":                 need(policy.Grant, tenants),
	"PATCH /v1/tenants/{id}/iam":                need(policy.Grant, tenants),
	"DELETE /v1/tenants/{id}":                   need(policy.Delete, tenants),

	"GET /v1/resource-tickets/{id}":       need(policy.View, resourceTickets),
	"GET /v1/resource-tickets/{id}/tasks": need(policy.View, resourceTickets),
	"PATCH /v1/resource-tickets/{id}":     need(policy.Change, resourceTickets),
	"DELETE /v1/resource-tickets/{id}":    need(policy.Delete, resourceTickets),

	"GET /v1/projects/{id}":                      need(policy.Find, projects),
	"GET /v1/projects/{id}/clusters":             need(policy.Find, projects),
	"GET /v1/projects/{id}/vms":                  need(policy.Find, projects),
	"GET /v1/projects/{id}/disks":                need(policy.View, projects),
	"GET /v1/projects/{id}/service-accounts":     need(policy.View, projects),
	"GET /v1/projects/{id}/tasks":                need(policy.View, projects),
	"GET /v1/projects/{id}/quota":                need(policy.View, projects),
	"GET /v1/projects/{id}/iam":                  need(policy.View, projects),
	"POST /v1/projects/{id}/clusters":            need(policy.Create, projects),
	"POST /v1/projects/{id}/vms":                 need(policy.Create, projects),
	"POST /v1/projects/{id}/disks":               need(policy.Create, projects),
	"PATCH /v1/projects/{id}":                    need(policy.Change, projects),
	"PUT /v1/projects/{id}/quota":                need(policy.Change, projects),
	"PATCH /v1/projects/{id}/quota":              need(policy.Change, projects),
	"DELETE /v1/projects/{id}/quota":             need(policy.Change, projects),
	"POST /v1/projects/{id}/service-accounts":    need(policy.Grant, projects),
	"POST /v1/projects/{id}/set_security_groups": need(policy.Grant, projects),
	"POST /v1/projects/{id}/iam":                 need(policy.Grant, projects),
	"PATCH /v1/projects/{id}/iam":                need(policy.Grant, projects),
	"DELETE /v1/projects/{id}":                   need(policy.Delete, projects),

	"GET /v1/service-accounts/{id}":         need(policy.View, serviceAccounts),
	"POST /v1/service-accounts/{id}/tokens": need(policy.Use, serviceAccounts),
	"DELETE /v1/service-accounts/{id}":      need(policy.Delete, serviceAccounts),

	"GET /v1/clusters/{id}":                      need(policy.View, clusters),
	"GET /v1/cluster-types":                      anyUser,
	"GET /v1/clusters/{id}/type":                 need(policy.View, clusters),
	"GET /v1/clusters/{id}/vms":                  need(policy.View, clusters),
	"GET /v1/clusters/{id}/tasks":                need(policy.View, clusters),
	"GET /v1/clusters/{id}/iam":                  need(policy.View, clusters),
	"POST /v1/clusters/{id}/credentials":         need(policy.Connect, clusters),
	"POST /v1/clusters/{id}/break_glass":         need(policy.Grant, clusters),
	"PATCH /v1/clusters/{id}":                    need(policy.Grant, clusters), // mirrors decide what privileged pods run
	"POST /v1/clusters/{id}/resize":              need(policy.Change, clusters),
	"POST /v1/clusters/{id}/change_version":      need(policy.Change, clusters),
	"POST /v1/clusters/{id}/check_upgrade":       need(policy.Change, clusters),
	"POST /v1/clusters/{id}/add-ons":             need(policy.Change, clusters),
	"POST /v1/clusters/{id}/resume":              need(policy.Change, clusters),
	"POST /v1/clusters/{id}/trigger_maintenance": need(policy.Change, clusters),
	"POST /v1/clusters/{id}/iam":                 need(policy.Grant, clusters),
	"PATCH /v1/clusters/{id}/iam":                need(policy.Grant, clusters),
	"DELETE /v1/clusters/{id}":                   need(policy.Delete, clusters),

	"POST /v1/clusters/{id}/imports":          need(policy.Change, clusters),
	"POST /v1/clusters/{id}/import_files":     need(policy.Change, clusters),
	"POST /v1/clusters/{id}/actions":          need(policy.Change, clusters),
	"GET /v1/clusters/{id}/keys":              need(policy.View, clusters),
	"POST /v1/clusters/{id}/keys/rotate":      need(policy.Grant, clusters), // it ends the access of others
	"POST /v1/clusters/{id}/logins":           need(policy.Grant, clusters), // a login outlasts its creator's role
	"DELETE /v1/clusters/{id}/logins/{login}": need(policy.Grant, clusters),

	"GET /v1/clusters/{id}/nodes":                           need(policy.View, clusters),
	"GET /v1/clusters/{id}/nodes/{node}/logs":               need(policy.Connect, clusters),
	"GET /v1/clusters/{id}/nodes/{node}/shell":              need(policy.Console, clusters),
	"POST /v1/clusters/{id}/nodes/{node}/restart":           need(policy.Change, clusters),
	"POST /v1/clusters/{id}/nodes/{node}/replace":           need(policy.Change, clusters),
	"GET /v1/clusters/{id}/support-bundle":                  need(policy.View, clusters), // its logs need connect
	"GET /v1/clusters/{id}/workloads":                       need(policy.Connect, clusters),
	"GET /v1/clusters/{id}/workloads/{namespace}/{pod}/log": need(policy.Connect, clusters),
	"GET /v1/clusters/{id}/alerts":                          need(policy.Connect, clusters), // see also askMonitoring

	"GET /v1/clusters/{id}/pools":                need(policy.View, clusters),
	"POST /v1/clusters/{id}/pools":               need(policy.Change, clusters),
	"POST /v1/clusters/{id}/pools/{pool}/resize": need(policy.Change, clusters),
	"DELETE /v1/clusters/{id}/pools/{pool}":      need(policy.Change, clusters),

	"GET /v1/backups":                       anyUser,
	"GET /v1/projects/{id}/backups":         need(policy.Find, projects),
	"GET /v1/clusters/{id}/backups":         need(policy.View, clusters),
	"POST /v1/clusters/{id}/backups":        need(policy.Change, clusters),
	"POST /v1/clusters/{id}/restore_tests":  need(policy.Change, clusters),
	"PUT /v1/clusters/{id}/backup_schedule": need(policy.Grant, clusters), // it deletes backups
	"POST /v1/clusters/{id}/restore":        need(policy.Grant, clusters), // it brings back revoked rights
	"GET /v1/clusters/{id}/recovery":        need(policy.Grant, clusters),
	"POST /v1/clusters/{id}/recovery":       need(policy.Grant, clusters),
	"GET /v1/backups/{id}":                  need(policy.View, clusterBackups),
	"GET /v1/backups/{id}/restore_point":    need(policy.View, clusterBackups),
	"GET /v1/backups/{id}/content":          need(policy.Use, clusterBackups),
	"DELETE /v1/backups/{id}":               need(policy.Delete, clusterBackups),
	"PUT /node/v1/backups/{id}":             {audience: node},
	"GET /node/v1/backups/{id}":             {audience: node},
	"GET /replica/v1/backups/{id}":          {audience: replica},

	"PUT /node/v1/changes/files/{id}": {audience: node},
	"GET /node/v1/changes/files/{id}": {audience: node},
	"GET /node/v1/changes/saved/{id}": {audience: node},
	"POST /node/v1/changes/mark":      {audience: node},
	"GET /node/v1/changes/mark":       {audience: node},
	"POST /node/v1/changes/close":     {audience: node},
	"GET /replica/v1/changes/{id}":    {audience: replica},

	"GET /v1/system/backup-storage":        onSystem(policy.View),
	"PUT /v1/system/backup-storage":        onSystem(policy.Administer),
	"DELETE /v1/system/backup-storage":     onSystem(policy.Administer),
	"POST /v1/system/backup-storage/check": onSystem(policy.Administer),
	"POST /v1/system/backup-storage/save":  onSystem(policy.Administer),

	// Each object in the files needs the permissions of the routes that read and change it.
	"GET /v1/files":        anyUser,
	"POST /v1/files/plans": anyUser,
	"POST /v1/files/steps": anyUser,

	"POST /v1/previews": anyUser, // it needs the permissions of the request that it describes

	"PATCH /v1/vms/{id}":                       need(policy.Change, vms), // see also protectionRoute
	"PATCH /v1/disks/{id}":                     need(policy.Change, disks),
	"PATCH /v1/backups/{id}":                   need(policy.Delete, clusterBackups),
	"PUT /v1/projects/{id}/default_protection": need(policy.Grant, projects),

	"GET /v1/projects/{id}/rules": need(policy.View, projects),
	"PUT /v1/projects/{id}/rules": need(policy.Change, projects),
	"GET /v1/usage":               anyUser, // their handlers show only the projects that the caller can view
	"GET /v1/usage.csv":           anyUser,

	"GET /v1/data-backups":                    anyUser,
	"GET /v1/data-backups/{id}":               need(policy.View, dataBackups),
	"PATCH /v1/data-backups/{id}":             need(policy.Use, dataBackups),
	"DELETE /v1/data-backups/{id}":            need(policy.Delete, dataBackups),
	"POST /v1/data-backups/{id}/restore":      need(policy.Use, dataBackups),
	"POST /v1/backups/{id}/restore_namespace": need(policy.Use, clusterBackups),
	"POST /v1/vms/{id}/backups":               need(policy.Change, vms),
	"POST /v1/disks/{id}/backups":             need(policy.Change, disks),
	"PUT /v1/vms/{id}/backup_schedule":        need(policy.Grant, vms), // it deletes backups
	"PUT /v1/disks/{id}/backup_schedule":      need(policy.Grant, disks),
	"GET /v1/system/backup-storage/key":       onSystem(policy.Administer),

	// The handler of these requires the token of a running backup or restore.
	"GET /node/v1/repository/{file...}":    {audience: public},
	"POST /node/v1/repository/{file...}":   {audience: public},
	"DELETE /node/v1/repository/{file...}": {audience: public},

	"GET /v1/deleted":               anyUser,
	"GET /v1/deleted/{id}":          need(policy.View, deleted),
	"POST /v1/deleted/{id}/restore": need(policy.Change, deleted), // see also requireTarget
	"DELETE /v1/deleted/{id}":       need(policy.Delete, deleted),

	"GET /v1/webhooks":                anyUser,
	"POST /v1/webhooks":               onSystem(policy.Create),
	"POST /v1/projects/{id}/webhooks": need(policy.Grant, projects), // it lets an outsider see the clusters' health
	"POST /v1/clusters/{id}/webhooks": need(policy.Grant, clusters),
	"GET /v1/webhooks/{id}":           need(policy.View, webhooks),
	"POST /v1/webhooks/{id}/test":     need(policy.Change, webhooks),
	"DELETE /v1/webhooks/{id}":        need(policy.Delete, webhooks),

	"GET /v1/vms/{id}":                      need(policy.View, vms),
	"GET /v1/vms/{id}/subnets":              need(policy.View, vms),
	"GET /v1/vms/{id}/tasks":                need(policy.View, vms),
	"GET /v1/vms/{id}/iam":                  need(policy.View, vms),
	"GET /v1/vms/{id}/mks_ticket":           need(policy.Use, vms),
	"POST /v1/vms/{id}/create_image":        need(policy.Use, vms),
	"POST /v1/vms/{id}/start":               need(policy.Change, vms),
	"POST /v1/vms/{id}/stop":                need(policy.Change, vms),
	"POST /v1/vms/{id}/restart":             need(policy.Change, vms),
	"POST /v1/vms/{id}/resize":              need(policy.Change, vms),
	"POST /v1/vms/{id}/suspend":             need(policy.Change, vms),
	"POST /v1/vms/{id}/resume":              need(policy.Change, vms),
	"POST /v1/vms/{id}/attach_disk":         need(policy.Change, vms),
	"POST /v1/vms/{id}/detach_disk":         need(policy.Change, vms),
	"POST /v1/vms/{id}/attach_iso":          need(policy.Change, vms),
	"POST /v1/vms/{id}/detach_iso":          need(policy.Change, vms),
	"POST /v1/vms/{id}/set_metadata":        need(policy.Change, vms),
	"POST /v1/vms/{id}/tags":                need(policy.Change, vms),
	"POST /v1/vms/{id}/iam":                 need(policy.Grant, vms),
	"POST /v1/vms/{id}/set_allowed_sources": need(policy.Grant, vms),

	"PATCH /v1/vms/{id}/iam": need(policy.Grant, vms),
	"DELETE /v1/vms/{id}":    need(policy.Delete, vms),

	"GET /v1/disks/{id}":         need(policy.View, disks),
	"GET /v1/disks/{id}/tasks":   need(policy.View, disks),
	"DELETE /v1/disks/{id}":      need(policy.Delete, disks),
	"POST /v1/disks/{id}/resize": need(policy.Change, disks),
	"POST /v1/disks/{id}/copy":   need(policy.Use, disks), // see also guardVolumes
	"POST /v1/disks/{id}/assign": need(policy.Use, disks), // see also guardVolumes

	"POST /v1/projects/{id}/monitoring/credentials": need(policy.Connect, projects),
	"GET /cluster/v1/metrics":                       {audience: monitoringStore},

	"GET /cluster/v1/volumes":              {audience: storage},
	"POST /cluster/v1/volumes":             {audience: storage},
	"POST /cluster/v1/volumes/{id}/attach": {audience: storage},
	"POST /cluster/v1/volumes/{id}/detach": {audience: storage},
	"POST /cluster/v1/volumes/{id}/resize": {audience: storage},
	"DELETE /cluster/v1/volumes/{id}":      {audience: storage},

	"GET /v1/tasks":               anyUser,
	"GET /v1/tasks/{id}":          need(policy.View, tasks),
	"GET /v1/tasks/{id}/timeline": need(policy.View, tasks),
	"GET /v1/tasks/{id}/events":   need(policy.View, tasks),

	"POST /v1/tasks/{id}/cancel": need(policy.View, tasks), // see also requireStarter
}

// ruleOf returns the rule of a route that is being registered.
func ruleOf(pattern string) rule {
	r, ok := rules[pattern]
	if !ok {
		panic("api: route " + pattern + " is missing in the table of rules")
	}
	return r
}

// note describes the rule in the OpenAPI document.
func (r rule) note() string {
	switch {
	case r.audience != user || r == anyUser:
		return ""
	case r.on == nil:
		return fmt.Sprintf("Needs the permission %q on the system.", r.permission)
	}
	return fmt.Sprintf("Needs the permission %q on the %s.", r.permission, r.on.describe().kind)
}
