package api

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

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
	return pattern == "POST /v1/images" || pattern == "POST /v1/vms/{id}/attach_iso" || pattern == "POST /v1/clusters/{id}/import_files"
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
		"POST /v1/clusters/{id}/restore_tests":             "TestRestore cluster",
		"PUT /v1/clusters/{id}/backup_schedule":            "SetBackupSchedule cluster 3",
		"POST /v1/clusters/{id}/recovery":                  "RecoverCluster cluster backup",
		"POST /v1/clusters/{id}/restore":                   "RestoreCluster cluster backup",
		"PATCH /v1/vms/{id}":                               "ProtectVM vm true",
		"PATCH /v1/disks/{id}":                             "ProtectDisk persistent-disk true",
		"PATCH /v1/backups/{id}":                           "ProtectBackup backup true",
		"PUT /v1/projects/{id}/default_protection":         "SetProjectDefault project true",
		"PUT /v1/projects/{id}/rules":                      "SetRules project",
		"POST /v1/clusters/{id}/keys/rotate":               "RotateKeys cluster ",
		"POST /v1/vms/{id}/set_allowed_sources":            "SetVMSources vm none",
		"DELETE /v1/backups/{id}":                          "DeleteBackup backup",
		"PUT /v1/system/backup-storage":                    "SetBackupStorage a",
		"DELETE /v1/system/backup-storage":                 "UnsetBackupStorage",
		"POST /v1/system/backup-storage/save":              "SaveStore",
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
		"POST /v1/images/{id}/roll_out":                    "RollOutImage image 2",
		"POST /v1/clusters/{id}/nodes/{node}/restart":      "Restart cluster vm false",
		"POST /v1/clusters/{id}/nodes/{node}/replace":      "Replace cluster vm true",
		"POST /v1/clusters/{id}/imports":                   "Import cluster redis://old",
		"POST /v1/clusters/{id}/actions":                   "RunAction cluster switchover",
		"DELETE /v1/clusters/{id}/logins/{login}":          "DeleteLogin cluster shop",
		"POST /v1/warm-pools":                              "CreateWarmPool a 2",
		"POST /v1/warm-pools/{id}/resize":                  "ResizeWarmPool warm-pool 3",
		"DELETE /v1/warm-pools/{id}":                       "DeleteWarmPool warm-pool",
		"DELETE /v1/hosts/{id}":                            "DeleteHost host",
		"DELETE /v1/machines/{id}":                         "DeleteMachine machine",
		"POST /v1/hosts/{id}/trial":                        "TryHost host",
		"POST /v1/hosts/{id}/release":                      "ReleaseHost host",
		"PATCH /v1/data-backups/{id}":                      "Protect data-backup",
		"DELETE /v1/data-backups/{id}":                     "Delete data-backup",
		"POST /v1/data-backups/{id}/restore":               "Restore data-backup",
		"POST /v1/backups/{id}/restore_namespace":          "RestoreNamespace backup",
		"POST /v1/vms/{id}/backups":                        "BackUpVM vm",
		"POST /v1/disks/{id}/backups":                      "BackUpDisk persistent-disk",
		"PUT /v1/vms/{id}/backup_schedule":                 "ScheduleVM vm",
		"PUT /v1/disks/{id}/backup_schedule":               "ScheduleDisk persistent-disk",
		"DELETE /v1/deleted/{id}":                          "Purge deleted",
		"POST /v1/deleted/{id}/restore":                    "Restore deleted",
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
		if method == http.MethodGet || row.allowed == nodesOnly || row.allowed == addOnsOnly || uploads(row.pattern) || row.allowed == anyone ||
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
