package api

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// table lists every route with its permission, and the path and body of a valid request.
var table = []struct {
	pattern    string
	permission permission
	path       string // if it differs from the pattern
	body       string
}{
	{"GET /v1/auth", public, "", ""},
	{"GET /v1/available", public, "", ""},
	{"GET /v1/info", reader, "", ""},
	{"GET /v1/status", reader, "", ""},
	{"GET /v1/system/backup", administrator, "", ""},
	{"GET /v1/system/seal-keys", administrator, "", ""},
	{"POST /v1/auth/tokens", reader, "", `{}`},
	{"GET /healthz", public, "", ""},
	{"GET /metrics", reader, "", ""},
	{"GET /v1/openapi.json", public, "", ""},
	{"GET /v1/openapi.yaml", public, "", ""},

	{"GET /v1/tenants", reader, "", ""},
	{"POST /v1/tenants", administrator, "", `{"name":"a"}`},
	{"GET /v1/tenants/{id}", reader, "/v1/tenants/tenant", ""},
	{"DELETE /v1/tenants/{id}", administrator, "/v1/tenants/tenant", ""},
	{"GET /v1/tenants/{id}/tasks", reader, "/v1/tenants/tenant/tasks", ""},
	{"GET /v1/tenants/{id}/resource-tickets", reader, "/v1/tenants/tenant/resource-tickets", ""},
	{"POST /v1/tenants/{id}/resource-tickets", administrator, "/v1/tenants/tenant/resource-tickets", `{"name":"a","limits":[{"key":"vm","value":1,"unit":"COUNT"}]}`},
	{"GET /v1/resource-tickets/{id}", reader, "/v1/resource-tickets/resource-ticket", ""},
	{"PATCH /v1/resource-tickets/{id}", administrator, "/v1/resource-tickets/resource-ticket", `{"limits":[{"key":"vm","value":7,"unit":"COUNT"}]}`},
	{"PATCH /v1/projects/{id}", administrator, "/v1/projects/project", `{"limits":[{"key":"vm","value":7,"unit":"COUNT"}]}`},
	{"DELETE /v1/resource-tickets/{id}", administrator, "/v1/resource-tickets/resource-ticket", ""},
	{"GET /v1/resource-tickets/{id}/tasks", reader, "/v1/resource-tickets/resource-ticket/tasks", ""},
	{"GET /v1/tenants/{id}/projects", reader, "/v1/tenants/tenant/projects", ""},
	{"POST /v1/tenants/{id}/projects", administrator, "/v1/tenants/tenant/projects", `{"name":"a","resourceTicket":{"name":"t","limits":[{"key":"vm","value":1,"unit":"COUNT"}]}}`},
	{"GET /v1/projects/{id}", reader, "/v1/projects/project", ""},
	{"DELETE /v1/projects/{id}", administrator, "/v1/projects/project", ""},
	{"GET /v1/projects/{id}/tasks", reader, "/v1/projects/project/tasks", ""},

	{"GET /v1/flavors", reader, "", ""},
	{"POST /v1/flavors", administrator, "", `{"name":"a","kind":"vm","cost":[{"key":"vm.cpu","value":1,"unit":"COUNT"}]}`},
	{"GET /v1/flavors/{id}", reader, "/v1/flavors/1000", ""},
	{"DELETE /v1/flavors/{id}", administrator, "/v1/flavors/1000", ""},
	{"GET /v1/flavors/{id}/tasks", reader, "/v1/flavors/1000/tasks", ""},
	{"GET /v1/images", reader, "", ""},
	{"POST /v1/images", administrator, "", ""},
	{"GET /v1/images/{id}", reader, "/v1/images/image", ""},
	{"DELETE /v1/images/{id}", administrator, "/v1/images/image", ""},
	{"GET /v1/images/{id}/tasks", reader, "/v1/images/image/tasks", ""},
	{"GET /v1/availabilityzones", reader, "", ""},
	{"POST /v1/availabilityzones", administrator, "", `{"name":"a"}`},
	{"GET /v1/availabilityzones/{id}", reader, "/v1/availabilityzones/availability-zone", ""},
	{"DELETE /v1/availabilityzones/{id}", administrator, "/v1/availabilityzones/availability-zone", ""},
	{"GET /v1/availabilityzones/{id}/tasks", reader, "/v1/availabilityzones/availability-zone/tasks", ""},
	{"GET /v1/hosts/{id}", administrator, "/v1/hosts/host", ""},
	{"PATCH /v1/hosts/{id}", administrator, "/v1/hosts/host", `{"username":"root"}`},
	{"DELETE /v1/hosts/{id}", administrator, "/v1/hosts/host", ""},
	{"POST /v1/hosts/{id}/suspend", administrator, "/v1/hosts/host/suspend", ""},
	{"POST /v1/hosts/{id}/resume", administrator, "/v1/hosts/host/resume", ""},
	{"POST /v1/hosts/{id}/enter_maintenance", administrator, "/v1/hosts/host/enter_maintenance", ""},
	{"POST /v1/hosts/{id}/exit_maintenance", administrator, "/v1/hosts/host/exit_maintenance", ""},
	{"GET /v1/hosts/{id}/vms", administrator, "/v1/hosts/host/vms", ""},
	{"GET /v1/hosts/{id}/tasks", administrator, "/v1/hosts/host/tasks", ""},
	{"GET /v1/datastores", administrator, "", ""},
	{"GET /v1/datastores/{id}", administrator, "/v1/datastores/datastore", ""},
	{"GET /v1/replicas", reader, "", ""},
	{"GET /v1/replicas/{id}", reader, "/v1/replicas/replica", ""},
	{"GET /v1/orphans", administrator, "", ""},
	{"GET /v1/orphans/{id}", administrator, "/v1/orphans/orphan", ""},
	{"DELETE /v1/orphans/{id}", administrator, "/v1/orphans/orphan", ""},
	{"GET /v1/subnets", reader, "", ""},
	{"POST /v1/subnets", administrator, "", `{"name":"a","portGroups":{"names":["br0"]}}`},
	{"GET /v1/subnets/{id}", reader, "/v1/subnets/subnet", ""},
	{"DELETE /v1/subnets/{id}", administrator, "/v1/subnets/subnet", ""},
	{"POST /v1/subnets/{id}/set_default", administrator, "/v1/subnets/subnet/set_default", ""},

	{"GET /v1/deployments", administrator, "", ""},
	{"GET /v1/deployments/{id}", administrator, "/v1/deployments/deployment", ""},
	{"PATCH /v1/deployments/{id}", administrator, "/v1/deployments/deployment", `{"egress":{"trustBundle":"pem"}}`},
	{"GET /v1/deployments/{id}/size", administrator, "/v1/deployments/deployment/size", ""},
	{"GET /v1/deployments/{id}/hosts", administrator, "/v1/deployments/deployment/hosts", ""},
	{"POST /v1/deployments/{id}/hosts", administrator, "/v1/deployments/deployment/hosts", `{"address":"unix:/run/lxd","usageTags":["CLOUD"]}`},
	{"GET /v1/deployments/{id}/vms", administrator, "/v1/deployments/deployment/vms", ""},
	{"POST /v1/deployments/{id}/enable_cluster_type", administrator, "/v1/deployments/deployment/enable_cluster_type", `{"type":"KUBERNETES","imageId":"image"}`},
	{"POST /v1/deployments/{id}/disable_cluster_type", administrator, "/v1/deployments/deployment/disable_cluster_type", `{"type":"KUBERNETES"}`},

	{"GET /v1/projects/{id}/clusters", reader, "/v1/projects/project/clusters", ""},
	{"POST /v1/projects/{id}/clusters", administrator, "/v1/projects/project/clusters", `{"name":"a","type":"KUBERNETES"}`},
	{"GET /v1/clusters/{id}", reader, "/v1/clusters/cluster", ""},
	{"PATCH /v1/clusters/{id}", administrator, "/v1/clusters/cluster", `{"egress":{"proxy":{"httpProxy":"http://proxy"}}}`},
	{"POST /v1/clusters/{id}/resize", administrator, "/v1/clusters/cluster/resize", `{"newWorkerCount":3}`},
	{"POST /v1/clusters/{id}/change_version", administrator, "/v1/clusters/cluster/change_version", `{"newImageId":"image"}`},
	{"POST /v1/clusters/{id}/resume", administrator, "/v1/clusters/cluster/resume", ""},
	{"DELETE /v1/clusters/{id}", administrator, "/v1/clusters/cluster", ""},
	{"GET /v1/clusters/{id}/vms", reader, "/v1/clusters/cluster/vms", ""},
	{"GET /v1/clusters/{id}/tasks", reader, "/v1/clusters/cluster/tasks", ""},
	{"GET /v1/clusters/{id}/kubeconfig", administrator, "/v1/clusters/cluster/kubeconfig", ""},
	{"GET /v1/clusters/{id}/access/{file}", administrator, "/v1/clusters/cluster/access/ca.pem", ""},
	{"GET /v1/projects/{id}/vms", reader, "/v1/projects/project/vms", ""},
	{"GET /v1/vms/{id}", reader, "/v1/vms/vm", ""},
	{"GET /v1/vms/{id}/tasks", reader, "/v1/vms/vm/tasks", ""},
	{"POST /v1/projects/{id}/vms", administrator, "/v1/projects/project/vms", `{"name":"a","flavor":"f","sourceImageId":"image","attachedDisks":[{"name":"d","kind":"ephemeral-disk","flavor":"f","bootDisk":true}]}`},
	{"DELETE /v1/vms/{id}", administrator, "/v1/vms/vm", ""},
	{"POST /v1/vms/{id}/start", administrator, "/v1/vms/vm/start", ""},
	{"POST /v1/vms/{id}/stop", administrator, "/v1/vms/vm/stop", ""},
	{"POST /v1/vms/{id}/restart", administrator, "/v1/vms/vm/restart", ""},
	{"POST /v1/vms/{id}/resize", administrator, "/v1/vms/vm/resize", `{"flavor":"large"}`},
	{"POST /v1/vms/{id}/suspend", administrator, "/v1/vms/vm/suspend", ""},
	{"POST /v1/vms/{id}/resume", administrator, "/v1/vms/vm/resume", ""},
	{"POST /v1/vms/{id}/attach_disk", administrator, "/v1/vms/vm/attach_disk", `{"diskId":"d"}`},
	{"POST /v1/vms/{id}/detach_disk", administrator, "/v1/vms/vm/detach_disk", `{"diskId":"d"}`},
	{"POST /v1/vms/{id}/set_metadata", administrator, "/v1/vms/vm/set_metadata", `{"metadata":{"a":"b"}}`},
	{"POST /v1/vms/{id}/tags", administrator, "/v1/vms/vm/tags", `{"value":"t"}`},
	{"POST /v1/vms/{id}/attach_iso", administrator, "/v1/vms/vm/attach_iso", ""},
	{"POST /v1/vms/{id}/detach_iso", administrator, "/v1/vms/vm/detach_iso", ""},
	{"GET /v1/vms/{id}/mks_ticket", administrator, "/v1/vms/vm/mks_ticket", ""},
	{"POST /v1/vms/{id}/create_image", administrator, "/v1/vms/vm/create_image", `{"name":"i","replicationType":"EAGER"}`},
	{"GET /v1/vms/{id}/subnets", reader, "/v1/vms/vm/subnets", ""},
	{"GET /v1/projects/{id}/disks", reader, "/v1/projects/project/disks", ""},
	{"POST /v1/projects/{id}/disks", administrator, "/v1/projects/project/disks", `{"name":"a","kind":"persistent-disk","flavor":"f","capacityGb":1}`},
	{"GET /v1/disks/{id}", reader, "/v1/disks/persistent-disk", ""},
	{"DELETE /v1/disks/{id}", administrator, "/v1/disks/persistent-disk", ""},
	{"GET /v1/disks/{id}/tasks", reader, "/v1/disks/persistent-disk/tasks", ""},

	{"POST /v1/tenants/{id}/set_security_groups", administrator, "/v1/tenants/tenant/set_security_groups", `{"items":["a"]}`},
	{"GET /v1/tenants/{id}/quota", reader, "/v1/tenants/tenant/quota", ""},
	{"PUT /v1/tenants/{id}/quota", administrator, "/v1/tenants/tenant/quota", `{"vm":{"limit":3,"unit":"COUNT"}}`},
	{"PATCH /v1/tenants/{id}/quota", administrator, "/v1/tenants/tenant/quota", `{"vm":{"limit":3,"unit":"COUNT"}}`},
	{"DELETE /v1/tenants/{id}/quota", administrator, "/v1/tenants/tenant/quota", `{"vm":{}}`},
	{"POST /v1/projects/{id}/set_security_groups", administrator, "/v1/projects/project/set_security_groups", `{"items":["a"]}`},
	{"GET /v1/projects/{id}/quota", reader, "/v1/projects/project/quota", ""},
	{"PUT /v1/projects/{id}/quota", administrator, "/v1/projects/project/quota", `{"vm":{"limit":3,"unit":"COUNT"}}`},
	{"PATCH /v1/projects/{id}/quota", administrator, "/v1/projects/project/quota", `{"vm":{"limit":3,"unit":"COUNT"}}`},
	{"DELETE /v1/projects/{id}/quota", administrator, "/v1/projects/project/quota", `{"vm":{}}`},
	{"GET /v1/tenants/{id}/iam", reader, "/v1/tenants/tenant/iam", ""},
	{"POST /v1/tenants/{id}/iam", administrator, "/v1/tenants/tenant/iam", `[{"principal":"bob","roles":["viewer"]}]`},
	{"PATCH /v1/tenants/{id}/iam", administrator, "/v1/tenants/tenant/iam", `{"principal":"ada","action":"ADD","role":"viewer"}`},
	{"GET /v1/projects/{id}/iam", reader, "/v1/projects/project/iam", ""},
	{"POST /v1/projects/{id}/iam", administrator, "/v1/projects/project/iam", `[{"principal":"bob","roles":["viewer"]}]`},
	{"PATCH /v1/projects/{id}/iam", administrator, "/v1/projects/project/iam", `{"principal":"ada","action":"ADD","role":"viewer"}`},
	{"GET /v1/images/{id}/iam", reader, "/v1/images/image/iam", ""},
	{"POST /v1/images/{id}/iam", administrator, "/v1/images/image/iam", `[{"principal":"bob","roles":["viewer"]}]`},
	{"PATCH /v1/images/{id}/iam", administrator, "/v1/images/image/iam", `{"principal":"ada","action":"ADD","role":"viewer"}`},
	{"POST /v1/hosts/{id}/check", administrator, "/v1/hosts/host/check", ""},
	{"POST /v1/host-checks", administrator, "", `{"address":"h","usageTags":["CLOUD"]}`},
	{"GET /v1/host-credentials", administrator, "", ""},
	{"POST /v1/hosts/{id}/provision", administrator, "/v1/hosts/host/provision", ""},
	{"POST /v1/hosts/{id}/set_availability_zone", administrator, "/v1/hosts/host/set_availability_zone", `{"availabilityZoneId":"z"}`},
	{"PATCH /v1/subnets/{id}", administrator, "/v1/subnets/subnet", `{"name":"b"}`},
	{"POST /v1/subnets/{id}/set_portgroups", administrator, "/v1/subnets/subnet/set_portgroups", `{"items":["a"]}`},
	{"GET /v1/portgroups", administrator, "", ""},
	{"GET /v1/portgroups/{id}", administrator, "/v1/portgroups/br0", ""},
	{"POST /v1/clusters/{id}/trigger_maintenance", administrator, "/v1/clusters/cluster/trigger_maintenance", ""},
	{"POST /v1/deployments/{id}/set_security_groups", administrator, "/v1/deployments/deployment/set_security_groups", `{"items":["a"]}`},
	{"POST /v1/deployments/{id}/set_image_datastores", administrator, "/v1/deployments/deployment/set_image_datastores", `{"items":["a"]}`},
	{"POST /v1/deployments/{id}/sync_hosts_config", administrator, "/v1/deployments/deployment/sync_hosts_config", ""},
	{"POST /v1/deployments/{id}/pause_system", administrator, "/v1/deployments/deployment/pause_system", ""},
	{"POST /v1/deployments/{id}/pause_background_tasks", administrator, "/v1/deployments/deployment/pause_background_tasks", ""},
	{"POST /v1/deployments/{id}/resume_system", administrator, "/v1/deployments/deployment/resume_system", ""},
	{"GET /v1/system/info", administrator, "", ""},

	{"GET /v1/tasks", reader, "", ""},
	{"GET /v1/tasks/{id}", reader, "/v1/tasks/task", ""},
	{"GET /v1/tasks/{id}/events", reader, "/v1/tasks/task/events", ""},

	{"POST /node/v1/register", public, "", `{"token":"once","csr":"csr"}`},
	{"POST /node/v1/renew", node, "", `{"csr":"csr"}`},
	{"GET /node/v1/plan", node, "", ""},
	{"POST /node/v1/report", node, "", `{"nodeId":"1"}`},
	{"POST /node/v1/heartbeat", node, "", `{"nodeId":"1"}`},

	{"GET /replica/v1/images/{id}", replica, "/replica/v1/images/image", ""},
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
		} else if f.api.routes[i].permission != row.permission {
			t.Errorf("%s has permission %q, want %q", row.pattern, f.api.routes[i].permission, row.permission)
		}
	}
	for _, pattern := range registered {
		if !slices.Contains(listed, pattern) {
			t.Errorf("%s is missing in the table", pattern)
		}
	}
}

// uploads reports whether the body of a route is a form with a file.
func uploads(pattern string) bool {
	return pattern == "POST /v1/images" || pattern == "POST /v1/vms/{id}/attach_iso"
}

// Each route accepts only callers with its permission.
func TestPermissions(t *testing.T) {
	f := newFixture(t)
	f.ops.watch = completedTask
	for _, row := range table {
		method, path, _ := strings.Cut(row.pattern, " ")
		if row.path != "" {
			path = row.path
		}
		send := func(token string) reply {
			if uploads(row.pattern) {
				body, contentType := imageForm("", "i", "content")
				return f.do(method, path, token, body, "Content-Type", contentType)
			}
			if row.body == "" {
				return f.do(method, path, token, nil)
			}
			return f.do(method, path, token, row.body)
		}
		success := http.StatusOK
		if method != http.MethodGet && strings.HasPrefix(path, "/v1") {
			success = http.StatusCreated
		}
		t.Run(row.pattern, func(t *testing.T) {
			f.t = t
			switch row.permission {
			case public:
				checkStatus(f, send(""), success)
				checkStatus(f, send("bad"), success)
				return
			case node: // not even an administrator's token gives access
				f.refused(send(""), http.StatusUnauthorized, model.CodeMissingAuthToken)
				f.refused(send("admin"), http.StatusUnauthorized, model.CodeMissingAuthToken)
				return
			case replica:
				f.refused(send(""), http.StatusForbidden, model.CodeAccessForbidden)
				f.refused(send("admin"), http.StatusForbidden, model.CodeAccessForbidden)
				return
			}
			f.refused(send(""), http.StatusUnauthorized, model.CodeMissingAuthToken)
			f.refused(send("bad"), http.StatusUnauthorized, model.CodeInvalidAuthToken)
			f.refused(send("expired"), http.StatusUnauthorized, model.CodeExpiredAuthToken)
			before := len(f.ops.all())
			if row.permission == administrator {
				f.refused(send("user"), http.StatusForbidden, model.CodeAccessForbidden)
				if len(f.ops.all()) != before {
					t.Error("the service was called although the caller has no permission")
				}
			} else {
				checkStatus(f, send("user"), success)
			}
			checkStatus(f, send("admin"), success)
		})
	}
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
		"POST /v1/tenants/{id}/set_security_groups":        "SetTenantGroups tenant [a]",
		"PUT /v1/tenants/{id}/quota":                       "SetTenantQuota tenant [{vm 3 COUNT}]",
		"PATCH /v1/tenants/{id}/quota":                     "SetTenantQuota tenant [{vm.cpu 2 COUNT} {vm 3 COUNT}]",
		"DELETE /v1/tenants/{id}/quota":                    "SetTenantQuota tenant [{vm.cpu 2 COUNT}]",
		"POST /v1/projects/{id}/set_security_groups":       "SetProjectGroups project [a]",
		"PUT /v1/projects/{id}/quota":                      "SetProjectQuota project [{vm 3 COUNT}]",
		"PATCH /v1/projects/{id}/quota":                    "SetProjectQuota project [{vm.cpu 2 COUNT} {vm 3 COUNT}]",
		"DELETE /v1/projects/{id}/quota":                   "SetProjectQuota project [{vm.cpu 2 COUNT}]",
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
		"POST /v1/clusters/{id}/resume":                    "ResumeCluster cluster",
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
		"POST /v1/vms/{id}/attach_disk":                    "AttachDisk vm d",
		"POST /v1/vms/{id}/detach_disk":                    "DetachDisk vm d",
		"POST /v1/vms/{id}/set_metadata":                   "SetMetadata vm map[a:b]",
		"POST /v1/vms/{id}/tags":                           "AddTag vm t",
		"POST /v1/projects/{id}/disks":                     "CreateDisk project a",
		"DELETE /v1/disks/{id}":                            "DeleteDisk persistent-disk",
		"PATCH /v1/deployments/{id}":                       "UpdateDeployment pem",
		"PATCH /v1/clusters/{id}":                          "UpdateCluster cluster http://proxy",
		"POST /v1/vms/{id}/detach_iso":                     "DetachISO vm",
		"POST /v1/vms/{id}/create_image":                   "ImageOfVM vm i",
	}
	for _, row := range table {
		method, path, _ := strings.Cut(row.pattern, " ")
		if method == http.MethodGet || strings.HasPrefix(path, "/node") || uploads(row.pattern) || path == "/v1/auth/tokens" || strings.Contains(path, "check") {
			continue
		}
		if row.path != "" {
			path = row.path
		}
		var body any
		if row.body != "" {
			body = row.body
		}
		task := parse[model.Task](f, f.do(method, path, "admin", body), http.StatusCreated)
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

// An unknown id is answered with the error code of its noun.
func TestUnknownIDs(t *testing.T) {
	f := newFixture(t)
	codes := map[string]model.Code{
		"tenants": model.CodeTenantNotFound, "resource-tickets": model.CodeResourceTicketNotFound, "projects": model.CodeProjectNotFound,
		"flavors": model.CodeFlavorNotFound, "images": model.CodeImageNotFound, "availabilityzones": model.CodeAvailabilityZoneNotFound,
		"hosts": model.CodeHostNotFound, "datastores": model.CodeDatastoreNotFound, "orphans": model.CodeOrphanNotFound, "replicas": model.CodeReplicaNotFound, "subnets": model.CodeNetworkNotFound,
		"portgroups":  model.CodePortGroupNotFound,
		"deployments": model.CodeDeploymentNotFound, "clusters": model.CodeClusterNotFound, "vms": model.CodeVMNotFound, "disks": model.CodeDiskNotFound, "tasks": model.CodeTaskNotFound,
	}
	for _, row := range table {
		method, pattern, _ := strings.Cut(row.pattern, " ")
		noun := strings.Split(strings.TrimPrefix(pattern, "/v1/"), "/")[0]
		if !strings.Contains(pattern, "{id}") || row.permission == replica {
			continue
		}
		for _, id := range []string{"nothing", "no%2Fthing", "a%00b", strings.Repeat("x", 65), "%2e%2e%2fvms"} {
			if method != http.MethodGet && id == "nothing" {
				continue // the service checks whether the object exists
			}
			var body any
			if row.body != "" {
				body = row.body
			}
			e := f.refused(f.do(method, strings.NewReplacer("{id}", id, "{file}", "x").Replace(pattern), "admin", body), http.StatusNotFound, codes[noun])
			if e.Data["id"] == "" {
				t.Errorf("%s: got %+v, want the id in data", row.pattern, e)
			}
		}
	}
	if calls := f.ops.all(); len(calls) != 0 {
		t.Errorf("got calls %v, want none", calls)
	}
}
