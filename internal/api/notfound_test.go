package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// An unknown id is answered with the error code of its noun.
func TestUnknownIDs(t *testing.T) {
	f := newFixture(t)
	codes := map[string]model.Code{
		"tenants": model.CodeTenantNotFound, "resource-tickets": model.CodeResourceTicketNotFound, "projects": model.CodeProjectNotFound, "warm-pools": model.CodeWarmPoolNotFound,
		"flavors": model.CodeFlavorNotFound, "images": model.CodeImageNotFound, "availabilityzones": model.CodeAvailabilityZoneNotFound,
		"deleted": model.CodeDeletedNotFound, "data-backups": model.CodeBackupNotFound,

		"hosts": model.CodeHostNotFound, "datastores": model.CodeDatastoreNotFound, "machines": model.CodeMachineNotFound, "orphans": model.CodeOrphanNotFound, "replicas": model.CodeReplicaNotFound, "subnets": model.CodeNetworkNotFound,
		"auth": model.CodeTokenNotFound, "users": model.CodeUserNotFound, "audit": model.CodeAuditEntryNotFound, "service-accounts": model.CodeServiceAccountNotFound,
		"portgroups":  model.CodePortGroupNotFound,
		"backups":     model.CodeBackupNotFound,
		"webhooks":    model.CodeWebhookNotFound,
		"deployments": model.CodeDeploymentNotFound, "clusters": model.CodeClusterNotFound, "vms": model.CodeVMNotFound, "disks": model.CodeDiskNotFound, "tasks": model.CodeTaskNotFound,
	}
	for _, row := range table {
		method, pattern, _ := strings.Cut(row.pattern, " ")
		noun := strings.Split(strings.TrimPrefix(pattern, "/v1/"), "/")[0]
		if !strings.Contains(pattern, "{id}") || row.allowed == replicasOnly || row.allowed == addOnsOnly || row.allowed == nodesOnly {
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
			e := f.refused(f.do(method, strings.NewReplacer("{id}", id, "{pool}", "db", "{login}", "shop", "{file}", "x", "{node}", "n", "{namespace}", "shop", "{pod}", "web").Replace(pattern), "admin", body), http.StatusNotFound, codes[noun])
			if e.Data["id"] == "" {
				t.Errorf("%s: got %+v, want the id in data", row.pattern, e)
			}
		}
	}
	if calls := f.ops.all(); len(calls) != 0 {
		t.Errorf("got calls %v, want none", calls)
	}
}
