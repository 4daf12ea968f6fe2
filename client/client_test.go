package client

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/client/types"
)

// withoutMethod has the operations that the command line does not need. Most exist for the web page.
var withoutMethod = map[string]bool{
	"getKubeconfig": true, "getAccessFile": true, // for clients of v0.3.0

	"signIn": true, "signOut": true, "getSession": true, "followObjects": true, "openConsole": true, "createKubeconfig": true,
	"getHostUsage": true, "getVMUsage": true, "getClusterUsage": true,
}

// TestMethodsCoverTheAPI checks that every other operation in the OpenAPI document has a method, and
// that the method sends a body if and only if the document has one.
func TestMethodsCoverTheAPI(t *testing.T) {
	raw, err := os.ReadFile("../internal/api/testdata/openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	var doc struct {
		Paths map[string]map[string]struct {
			OperationID string          `json:"operationId"`
			RequestBody json.RawMessage `json:"requestBody"`
		} `json:"paths"`
	}
	if err := json.Unmarshal(raw, &doc); err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	called := map[string]bool{} // by operation id
	ca := newAuthority(t)
	server := ca.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Errorf("%s %s: %v", r.Method, r.URL.Path, err)
		}
		for path, methods := range doc.Paths {
			pattern := regexp.MustCompile("^" + strings.NewReplacer("{id}", "the%20id", "{pool}", "the%20id", "{login}", "the%20id", "{file}", "ca.pem",
				"{node}", "the%20id", "{namespace}", "the%20id", "{pod}", "the%20id").Replace(path) + "$")
			o, ok := methods[strings.ToLower(r.Method)]
			if !ok || !pattern.MatchString(r.URL.EscapedPath()) {
				continue
			}
			if (len(body) > 0) != (len(o.RequestBody) > 0) {
				t.Errorf("%s: got body %q, want %.60s", o.OperationID, body, o.RequestBody)
			}
			if r.Header.Get("Authorization") != "Bearer admin" || r.Header.Get("User-Agent") != "pleiad" {
				t.Errorf("%s: unexpected headers %v", o.OperationID, r.Header)
			}
			mu.Lock()
			called[o.OperationID] = true
			mu.Unlock()
		}
		if strings.HasSuffix(r.URL.Path, "/events") {
			_, _ = io.WriteString(w, "data: {\"state\":\"COMPLETED\"}\n\n")
			return
		}
		_, _ = io.WriteString(w, "{}")
	}))
	c, ctx, id := ca.client(server.URL), t.Context(), "the id"
	for _, call := range []func() error{
		func() error { _, err := c.Auth.Info(ctx); return err },
		func() error { return c.System.Available(ctx) },
		func() error { _, err := c.System.Version(ctx); return err },
		func() error { _, err := c.System.Status(ctx); return err },
		func() error { _, err := c.Auth.CreateToken(ctx, types.TokenCreateSpec{}); return err },
		func() error { _, err := c.Auth.StartLogin(ctx, types.LoginStartSpec{}); return err },
		func() error { _, err := c.Auth.Login(ctx, types.LoginSpec{}); return err },
		func() error { _, err := c.Auth.CheckProvider(ctx, types.ProviderCheckSpec{}); return err },
		func() error { _, err := c.Auth.WhoAmI(ctx); return err },
		func() error { _, err := c.Auth.Access(ctx, types.Entity{}); return err },
		func() error { _, err := c.Auth.CanI(ctx, "view", types.Entity{}); return err },
		func() error { _, err := c.Auth.ChangePassword(ctx, types.PasswordChangeSpec{}); return err },
		func() error { _, err := c.Auth.RotateSigningKey(ctx); return err },
		func() error { _, err := c.System.CA(ctx); return err },
		func() error { _, err := c.System.StartCARotation(ctx); return err },
		func() error { _, err := c.System.FinishCARotation(ctx, types.CAFinishOperation{}); return err },
		func() error { _, err := c.Users.List(ctx); return err },
		func() error { _, err := c.Users.Get(ctx, id); return err },
		func() error { _, err := c.Users.Create(ctx, types.UserCreateSpec{}); return err },
		func() error { _, err := c.Users.Update(ctx, id, types.UserUpdateSpec{}); return err },
		func() error { _, err := c.Users.Delete(ctx, id); return err },
		func() error { _, err := c.ServiceAccounts.List(ctx, id); return err },
		func() error { _, err := c.ServiceAccounts.Get(ctx, id); return err },
		func() error {
			_, err := c.ServiceAccounts.Create(ctx, id, types.ServiceAccountCreateSpec{})
			return err
		},
		func() error { _, err := c.ServiceAccounts.CreateToken(ctx, id, types.TokenSpec{}); return err },
		func() error { _, err := c.ServiceAccounts.Delete(ctx, id); return err },
		func() error { _, err := c.Tokens.List(ctx); return err },
		func() error { _, err := c.Tokens.Get(ctx, id); return err },
		func() error { _, err := c.Tokens.Revoke(ctx, id); return err },
		func() error { _, err := c.Audit.List(ctx); return err },
		func() error { _, err := c.Audit.Get(ctx, id); return err },
		func() error { _, err := c.Tenants.List(ctx); return err },
		func() error { _, err := c.Tenants.Get(ctx, id); return err },
		func() error { _, err := c.Tenants.Create(ctx, types.TenantCreateSpec{}); return err },
		func() error { _, err := c.Tenants.Delete(ctx, id); return err },
		func() error { _, err := c.Tenants.SetAddressLimit(ctx, id, types.AddressLimitSpec{}); return err },
		func() error { _, err := c.ResourceTickets.List(ctx, id); return err },
		func() error { _, err := c.ResourceTickets.Get(ctx, id); return err },
		func() error {
			_, err := c.ResourceTickets.Create(ctx, id, types.ResourceTicketCreateSpec{})
			return err
		},
		func() error { _, err := c.ResourceTickets.Update(ctx, id, types.LimitsSpec{}); return err },
		func() error { _, err := c.Projects.Update(ctx, id, types.LimitsSpec{}); return err },
		func() error { _, err := c.ResourceTickets.Delete(ctx, id); return err },
		func() error { _, err := c.Projects.List(ctx, id); return err },
		func() error { _, err := c.Projects.Get(ctx, id); return err },
		func() error { _, err := c.Projects.Create(ctx, id, types.ProjectCreateSpec{}); return err },
		func() error { _, err := c.Projects.Delete(ctx, id); return err },
		func() error { _, err := c.Flavors.List(ctx); return err },
		func() error { _, err := c.Flavors.Get(ctx, id); return err },
		func() error { _, err := c.Flavors.Create(ctx, types.FlavorCreateSpec{}); return err },
		func() error { _, err := c.Flavors.Delete(ctx, id); return err },
		func() error { _, err := c.Images.List(ctx); return err },
		func() error { _, err := c.Images.Get(ctx, id); return err },
		func() error { _, err := c.Images.Create(ctx, "i", "EAGER", strings.NewReader("x")); return err },
		func() error { _, err := c.Images.Delete(ctx, id); return err },
		func() error { _, err := c.Pools.List(ctx, id); return err },
		func() error { _, err := c.Pools.Create(ctx, id, types.PoolCreateSpec{}); return err },
		func() error { _, err := c.Pools.Resize(ctx, id, id, types.PoolResizeOperation{}); return err },
		func() error { _, err := c.Pools.Delete(ctx, id, id, true); return err },
		func() error { _, err := c.Backups.OfCluster(ctx, id); return err },
		func() error { _, err := c.Backups.OfDeletedClusters(ctx); return err },
		func() error { _, err := c.Files.Export(ctx); return err },
		func() error { _, err := c.Files.Plan(ctx, types.FileSet{}); return err },
		func() error { _, err := c.Files.Step(ctx, types.StepSpec{}); return err },
		func() error { _, err := c.Webhooks.List(ctx); return err },
		func() error { _, err := c.Webhooks.Get(ctx, id); return err },
		func() error { _, err := c.Webhooks.CreateForSystem(ctx, types.WebhookCreateSpec{}); return err },
		func() error { _, err := c.Webhooks.CreateForProject(ctx, id, types.WebhookCreateSpec{}); return err },
		func() error { _, err := c.Webhooks.CreateForCluster(ctx, id, types.WebhookCreateSpec{}); return err },
		func() error { _, err := c.Webhooks.Test(ctx, id); return err },
		func() error { _, err := c.Webhooks.Delete(ctx, id); return err },
		func() error { _, err := c.WarmPools.List(ctx); return err },
		func() error { _, err := c.WarmPools.Get(ctx, id); return err },
		func() error { _, err := c.WarmPools.Create(ctx, types.WarmPoolCreateSpec{}); return err },
		func() error { _, err := c.WarmPools.Resize(ctx, id, types.WarmPoolResizeOperation{}); return err },
		func() error { _, err := c.WarmPools.Delete(ctx, id); return err },
		func() error { _, err := c.WarmPools.Clusters(ctx, id); return err },
		func() error { _, err := c.Zones.List(ctx); return err },
		func() error { _, err := c.Zones.Get(ctx, id); return err },
		func() error { _, err := c.Zones.Create(ctx, types.ZoneCreateSpec{}); return err },
		func() error { _, err := c.Zones.Delete(ctx, id); return err },
		func() error { _, err := c.Hosts.List(ctx, id); return err },
		func() error { _, err := c.Hosts.Get(ctx, id); return err },
		func() error { _, err := c.Hosts.Create(ctx, id, types.HostCreateSpec{}); return err },
		func() error { _, err := c.Hosts.Delete(ctx, id); return err },
		func() error { _, err := c.Hosts.Check(ctx, id); return err },
		func() error { _, err := c.Hosts.CheckNew(ctx, types.HostCreateSpec{}); return err },
		func() error { _, err := c.Hosts.Try(ctx, id, types.HostTrialSpec{}); return err },
		func() error { _, err := c.Hosts.Credentials(ctx); return err },
		func() error { _, err := c.Hosts.VMs(ctx, id); return err },
		func() error { _, err := c.Datastores.List(ctx); return err },
		func() error { _, err := c.Datastores.Get(ctx, id); return err },
		func() error { _, err := c.Replicas.List(ctx); return err },
		func() error { _, err := c.Replicas.Get(ctx, id); return err },
		func() error { _, err := c.Machines.List(ctx); return err },
		func() error { _, err := c.Machines.Get(ctx, id); return err },
		func() error { _, err := c.Machines.Delete(ctx, id); return err },
		func() error { _, err := c.Machines.CreateJoinToken(ctx, types.JoinTokenSpec{}); return err },
		func() error { _, err := c.Hosts.Release(ctx, id); return err },
		func() error { _, err := c.DataBackups.List(ctx); return err },
		func() error { _, err := c.DataBackups.Get(ctx, id); return err },
		func() error { _, err := c.DataBackups.CreateOfVM(ctx, id, types.DataBackupCreateSpec{}); return err },
		func() error { _, err := c.DataBackups.CreateOfDisk(ctx, id, types.DataBackupCreateSpec{}); return err },
		func() error { _, err := c.DataBackups.ScheduleVM(ctx, id, types.DataSchedule{}); return err },
		func() error { _, err := c.DataBackups.ScheduleDisk(ctx, id, types.DataSchedule{}); return err },
		func() error { _, err := c.DataBackups.Restore(ctx, id, types.DataRestoreSpec{}); return err },
		func() error {
			_, err := c.DataBackups.RestoreNamespace(ctx, id, types.NamespaceRestoreSpec{})
			return err
		},
		func() error { _, err := c.DataBackups.Protect(ctx, id, true); return err },
		func() error { _, err := c.DataBackups.Delete(ctx, id); return err },
		func() error { _, err := c.DataBackups.Key(ctx); return err },
		func() error { _, err := c.Deleted.List(ctx); return err },
		func() error { _, err := c.Deleted.Get(ctx, id); return err },
		func() error { _, err := c.Deleted.Restore(ctx, id, types.DeletedRestoreSpec{}); return err },
		func() error { _, err := c.Deleted.Purge(ctx, id); return err },
		func() error { _, err := c.Orphans.List(ctx); return err },
		func() error { _, err := c.Orphans.Get(ctx, id); return err },
		func() error { _, err := c.Orphans.Remove(ctx, id); return err },
		func() error { _, err := c.System.BackupStorage(ctx); return err },
		func() error { _, err := c.System.SetBackupStorage(ctx, types.BackupStorageSpec{}); return err },
		func() error { _, err := c.System.CheckBackupStorage(ctx); return err },
		func() error { _, err := c.System.UnsetBackupStorage(ctx); return err },
		func() error { _, err := c.System.SaveStore(ctx); return err },
		func() error {
			body, err := c.Backups.Download(ctx, id)
			if err != nil {
				return err
			}
			return body.Close()
		},
		func() error { _, err := c.System.SealKeys(ctx); return err },
		func() error {
			body, err := c.System.Backup(ctx)
			if err != nil {
				return err
			}
			return body.Close()
		},
		func() error { _, err := c.Subnets.List(ctx); return err },
		func() error { _, err := c.Subnets.Get(ctx, id); return err },
		func() error { _, err := c.Subnets.Create(ctx, types.SubnetCreateSpec{}); return err },
		func() error { _, err := c.Subnets.Delete(ctx, id); return err },
		func() error { _, err := c.Subnets.SetDefault(ctx, id); return err },
		func() error { _, err := c.Deployments.List(ctx); return err },
		func() error { _, err := c.Deployments.Get(ctx, id); return err },
		func() error { _, err := c.Deployments.Size(ctx, id); return err },
		func() error { _, err := c.Deployments.VMs(ctx, id); return err },
		func() error {
			_, err := c.Deployments.EnableClusterType(ctx, id, types.ClusterConfigurationSpec{})
			return err
		},
		func() error {
			_, err := c.Deployments.DisableClusterType(ctx, id, types.ClusterConfigurationSpec{})
			return err
		},
		func() error { _, err := c.Clusters.List(ctx, id); return err },
		func() error { _, err := c.Clusters.Get(ctx, id); return err },
		func() error { _, err := c.Clusters.Create(ctx, id, types.ClusterCreateSpec{}); return err },
		func() error { _, err := c.Clusters.Resize(ctx, id, types.ClusterResizeOperation{}); return err },
		func() error {
			_, err := c.Clusters.CheckUpgrade(ctx, id, types.ClusterUpgradeCheckSpec{})
			return err
		},
		func() error {
			_, err := c.Images.RollOut(ctx, id, types.ImageRolloutSpec{})
			return err
		},
		func() error {
			body, err := c.Images.SBOM(ctx, id)
			if err != nil {
				return err
			}
			return body.Close()
		},
		func() error {
			_, err := c.Clusters.ChangeVersion(ctx, id, types.ClusterChangeVersionOperation{})
			return err
		},
		func() error { _, err := c.Clusters.Resume(ctx, id); return err },
		func() error { _, err := c.Clusters.Update(ctx, id, types.ClusterUpdateSpec{}); return err },
		func() error { _, err := c.Deployments.Update(ctx, id, types.DeploymentUpdateSpec{}); return err },
		func() error { _, err := c.Hosts.Suspend(ctx, id); return err },
		func() error { _, err := c.Hosts.Resume(ctx, id); return err },
		func() error { _, err := c.Hosts.EnterMaintenance(ctx, id); return err },
		func() error { _, err := c.Hosts.ExitMaintenance(ctx, id); return err },
		func() error { _, err := c.Clusters.Delete(ctx, id); return err },
		func() error { _, err := c.Clusters.VMs(ctx, id); return err },
		func() error { _, err := c.Clusters.Check(ctx, id); return err },
		func() error { _, err := c.Clusters.History(ctx, id); return err },
		func() error { _, err := c.Projects.MonitoringCredential(ctx, id); return err },
		func() error { _, err := c.Projects.DockerCredential(ctx, id); return err },
		func() error { _, err := c.Clusters.Credential(ctx, id); return err },
		func() error { _, err := c.Clusters.BreakGlass(ctx, id, types.BreakGlassSpec{Reason: "a"}); return err },
		func() error { _, err := c.VMs.List(ctx, id); return err },
		func() error { _, err := c.VMs.Get(ctx, id); return err },
		func() error { _, err := c.Deployments.Pause(ctx, id); return err },
		func() error { _, err := c.Deployments.PauseBackgroundTasks(ctx, id); return err },
		func() error { _, err := c.Deployments.Resume(ctx, id); return err },
		func() error { _, err := c.Deployments.SetImageDatastores(ctx, id, nil); return err },
		func() error { _, err := c.Deployments.SyncHosts(ctx, id); return err },
		func() error { _, err := c.System.Info(ctx); return err },
		func() error { _, err := c.Hosts.Provision(ctx, id); return err },
		func() error { _, err := c.VMs.Resize(ctx, id, types.VMResizeOperation{}); return err },
		func() error { _, err := c.Hosts.Update(ctx, id, types.HostUpdateSpec{}); return err },
		func() error { _, err := c.Hosts.SetZone(ctx, id, types.HostSetAvailabilityZoneOperation{}); return err },
		func() error { _, err := c.PortGroups.List(ctx); return err },
		func() error { _, err := c.PortGroups.Get(ctx, id); return err },
		func() error { _, err := c.Subnets.Update(ctx, id, types.SubnetUpdateSpec{}); return err },
		func() error { _, err := c.Subnets.SetPortGroups(ctx, id, nil); return err },
		func() error { _, err := c.Clusters.ChangeAddOns(ctx, id, types.AddOnChange{}); return err },
		func() error { _, err := c.Clusters.TriggerMaintenance(ctx, id); return err },
		func() error { _, err := c.Deployments.SetSecurityGroups(ctx, id, nil); return err },
		func() error { _, err := c.VMs.Create(ctx, id, types.VMCreateSpec{}); return err },
		func() error { _, err := c.VMs.Delete(ctx, id); return err },
		func() error { _, err := c.VMs.Start(ctx, id); return err },
		func() error { _, err := c.VMs.Stop(ctx, id); return err },
		func() error { _, err := c.VMs.Restart(ctx, id); return err },
		func() error { _, err := c.VMs.Suspend(ctx, id); return err },
		func() error { _, err := c.VMs.Resume(ctx, id); return err },
		func() error { _, err := c.VMs.AttachDisk(ctx, id, types.VMDiskOperation{}); return err },
		func() error { _, err := c.VMs.DetachDisk(ctx, id, types.VMDiskOperation{}); return err },
		func() error { _, err := c.VMs.SetAllowedSources(ctx, id, ""); return err },
		func() error { _, err := c.VMs.SetMetadata(ctx, id, nil); return err },
		func() error { _, err := c.VMs.AddTag(ctx, id, "t"); return err },
		func() error { _, err := c.VMs.AttachISO(ctx, id, "d.iso", strings.NewReader("x")); return err },
		func() error { _, err := c.VMs.DetachISO(ctx, id); return err },
		func() error { _, err := c.VMs.ConsoleTicket(ctx, id); return err },
		func() error { _, err := c.VMs.CreateImage(ctx, id, types.ImageCreateSpec{}); return err },
		func() error { _, err := c.VMs.Networks(ctx, id); return err },
		func() error { _, err := c.Disks.List(ctx, id); return err },
		func() error { _, err := c.Disks.Get(ctx, id); return err },
		func() error { _, err := c.Disks.Create(ctx, id, types.DiskCreateSpec{}); return err },
		func() error { _, err := c.Disks.Delete(ctx, id); return err },
		func() error { _, err := c.Disks.Resize(ctx, id, types.DiskResizeOperation{}); return err },
		func() error { _, err := c.Disks.Copy(ctx, id, types.DiskCopySpec{}); return err },
		func() error { _, err := c.Disks.Assign(ctx, id, id); return err },
		func() error { _, err := c.Clusters.Preview(ctx, id, types.ClusterCreateSpec{}); return err },
		func() error { _, err := c.ClusterTypes(ctx); return err },
		func() error { _, err := c.ClusterKind(ctx, id); return err },
		func() error { _, err := c.Backups.List(ctx, id); return err },
		func() error { _, err := c.Backups.Get(ctx, id); return err },
		func() error { _, err := c.Backups.Create(ctx, id, types.ClusterBackupCreateSpec{}); return err },
		func() error { _, err := c.Backups.Delete(ctx, id); return err },
		func() error { _, err := c.Backups.Restore(ctx, id, id); return err },
		func() error { _, err := c.Backups.PlanRecovery(ctx, id, types.ClusterRecoverOperation{}); return err },
		func() error { _, err := c.Backups.RestorePoint(ctx, id, "latest"); return err },
		func() error { _, err := c.Backups.Recover(ctx, id, types.ClusterRecoverOperation{}); return err },
		func() error { _, err := c.Clusters.RunAction(ctx, id, types.ClusterActionSpec{}); return err },
		func() error { _, err := c.Clusters.Import(ctx, id, types.ClusterImportSpec{}); return err },
		func() error { _, err := c.Clusters.UploadImport(ctx, id, strings.NewReader("")); return err },
		func() error { _, err := c.Backups.Test(ctx, id); return err },
		func() error { _, err := c.Nodes.List(ctx, id); return err },
		func() error { _, err := c.Nodes.Restart(ctx, id, id, types.NodeRestartSpec{}); return err },
		func() error { _, err := c.Nodes.Replace(ctx, id, id, types.NodeReplaceSpec{}); return err },
		func() error { return closed(c.Nodes.Logs(ctx, id, id, types.NodeLogQuery{SinceTime: 1})) },
		func() error { return closed(c.Clusters.SupportBundle(ctx, id)) },
		func() error {
			response, err := c.Nodes.OpenShell(ctx, id, id, types.NodeShellQuery{}, nil)
			if err != nil {
				return err
			}
			return response.Body.Close()
		},
		func() error { _, err := c.Clusters.Workloads(ctx, id); return err },
		func() error {
			_, err := c.Clusters.PodLog(ctx, id, types.PodLogQuery{Namespace: id, Pod: id})
			return err
		},
		func() error { _, err := c.Clusters.Alerts(ctx, id); return err },
		func() error { _, err := c.Clusters.CreateLogin(ctx, id, types.ClusterLoginSpec{}); return err },
		func() error { _, err := c.Clusters.Keys(ctx, id); return err },
		func() error { _, err := c.Clusters.RotateKeys(ctx, id, types.KeyRotationSpec{}); return err },
		func() error { _, err := c.Clusters.DeleteLogin(ctx, id, id); return err },
		func() error { _, err := c.Backups.SetSchedule(ctx, id, types.BackupSchedule{}); return err },
		func() error { _, err := c.Setup(ctx, types.SetupSpec{}); return err },
		func() error { return c.CheckSetupLink(ctx, "token") },
		func() error { _, err := c.NewSetupLink(ctx); return err },
		func() error { _, err := c.SetupStatus(ctx, "KUBERNETES"); return err },
		func() error { _, err := c.VMs.Protect(ctx, id, true); return err },
		func() error { _, err := c.Disks.Protect(ctx, id, true); return err },
		func() error { _, err := c.Backups.Protect(ctx, id, true); return err },
		func() error { _, err := c.Projects.SetDefaultProtection(ctx, id, true); return err },
		func() error { _, err := c.Projects.Rules(ctx, id); return err },
		func() error { _, err := c.Projects.SetRules(ctx, id, types.ClusterRules{}); return err },
		func() error { _, err := c.Projects.Usage(ctx, types.UsageQuery{}); return err },
		func() error { _, err := c.Projects.UsageCSV(ctx, types.UsageQuery{}); return err },
		func() error {
			_, err := c.Preview(ctx, func(c *Client) (*types.Task, error) { return c.Disks.Delete(ctx, id) })
			return err
		},
		func() error { _, err := c.Tasks.List(ctx); return err },
		func() error { _, err := c.Tasks.Get(ctx, id); return err },
		func() error { _, err := c.Tasks.Cancel(ctx, id); return err },
		func() error { _, err := c.Tasks.Timeline(ctx, id); return err },
		func() error { _, err := c.Tasks.Wait(ctx, id, nil); return err },
	} {
		if err := call(); err != nil {
			t.Error(err)
		}
	}
	for _, tasks := range []func(context.Context, string, ...Filter) ([]types.Task, error){
		c.Tenants.Tasks, c.ResourceTickets.Tasks, c.Projects.Tasks, c.Flavors.Tasks, c.Images.Tasks,
		c.Zones.Tasks, c.WarmPools.Tasks, c.Hosts.Tasks, c.Clusters.Tasks, c.VMs.Tasks, c.Disks.Tasks,
	} {
		if _, err := tasks(ctx, id); err != nil {
			t.Error(err)
		}
	}
	for _, r := range []roles{c.Tenants.roles, c.Projects.roles, c.Images.roles, c.Deployments.roles, c.Clusters.roles, c.VMs.roles} {
		if _, err := r.RoleBindings(ctx, id); err == nil {
			t.Errorf("%s: an object was accepted as a list", r.path) // this server answers only objects
		}
		_, set := r.SetRoleBindings(ctx, id, nil)
		_, change := r.ChangeRoleBinding(ctx, id, types.RoleBindingDelta{})
		if err := errors.Join(set, change); err != nil {
			t.Error(err)
		}
	}
	if _, err := c.Tenants.Addresses(ctx, id); err == nil {
		t.Error("an object was accepted as a list of addresses")
	}
	for _, q := range []quotas{c.Tenants.quotas, c.Projects.quotas} {
		_, groups := securityGroups(q).SetSecurityGroups(ctx, id, nil)
		_, read := q.Quota(ctx, id)
		_, set := q.SetQuota(ctx, id, nil)
		_, update := q.UpdateQuota(ctx, id, nil)
		_, exclude := q.ExcludeQuota(ctx, id, nil)
		if err := errors.Join(groups, read, set, update, exclude); err != nil {
			t.Error(err)
		}
	}
	for path, methods := range doc.Paths {
		for method, o := range methods {
			if !called[o.OperationID] && !withoutMethod[o.OperationID] {
				t.Errorf("no method calls %s: %s %s", o.OperationID, method, path)
			}
		}
	}
}

// closed closes the stream that a call has returned.
func closed(stream io.ReadCloser, err error) error {
	if err != nil {
		return err
	}
	return stream.Close()
}
