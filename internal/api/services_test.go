package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/model"
)

// calls is shared by the fakes of all services. They record the calls they get, and
// return fail if it is set.
type calls struct {
	mu   sync.Mutex
	list []string
	fail error
	// image is what CreateImage read, and imageErr the read error.
	image    bytes.Buffer
	imageErr error
	// stopAfter makes CreateImage fail after this number of bytes, unless it is 0.
	stopAfter int64
	// watch replaces WatchTask.
	watch func(context.Context, func(model.Task) error) error
}

// record records a call and returns its task.
func (c *calls) record(call string) (*model.Task, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.list = append(c.list, call)
	if c.fail != nil {
		return nil, c.fail
	}
	return &model.Task{ID: "task-1", Operation: "TEST", State: model.TaskQueued}, nil
}

func (c *calls) all() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.list)
}

// last returns the last call.
func (c *calls) last() string {
	all := c.all()
	if len(all) == 0 {
		return ""
	}
	return all[len(all)-1]
}

// One fake per service.
type (
	fakeTenants     struct{ *calls }
	fakeTickets     struct{ *calls }
	fakeProjects    struct{ *calls }
	fakeRoles       struct{ *calls }
	fakeFlavors     struct{ *calls }
	fakeImages      struct{ *calls }
	fakeZones       struct{ *calls }
	fakeHosts       struct{ *calls }
	fakeOrphans     struct{ *calls }
	fakeDeleted     struct{ *calls }
	fakeSubnets     struct{ *calls }
	fakeDeployments struct{ *calls }
	fakeClusters    struct{ *calls }
	fakeVMs         struct{ *calls }
	fakeDisks       struct{ *calls }
	fakeAccounts    struct{ *calls }
	fakeTasks       struct{ *calls }
)

// quotaBefore is the quota before a change.
var quotaBefore = []model.QuotaLineItem{{Key: "vm", Value: 1, Unit: model.UnitCount}, {Key: "vm.cpu", Value: 2, Unit: model.UnitCount}}

func (f fakeTenants) CreateTenant(_ context.Context, s model.TenantCreateSpec) (*model.Task, error) {
	if s.Name == "panic" {
		panic("boom")
	}
	return f.record("CreateTenant " + s.Name)
}
func (f fakeTenants) DeleteTenant(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteTenant " + id)
}
func (f fakeTenants) SetTenantGroups(_ context.Context, id string, groups []string) (*model.Task, error) {
	return f.record(fmt.Sprint("SetTenantGroups ", id, " ", groups))
}
func (f fakeTenants) SetTenantQuota(_ context.Context, _, id string, change func([]model.QuotaLineItem) []model.QuotaLineItem) (*model.Task, error) {
	return f.record(fmt.Sprint("SetTenantQuota ", id, " ", change(quotaBefore)))
}

func (f fakeTickets) CreateResourceTicket(_ context.Context, id string, s model.ResourceTicketCreateSpec) (*model.Task, error) {
	return f.record("CreateResourceTicket " + id + " " + s.Name)
}
func (f fakeTickets) UpdateResourceTicket(_ context.Context, id string, s model.LimitsSpec) (*model.Task, error) {
	return f.record(fmt.Sprint("UpdateResourceTicket ", id, " ", s.Limits[0].Value))
}
func (f fakeTickets) DeleteResourceTicket(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteResourceTicket " + id)
}

func (f fakeProjects) CreateProject(_ context.Context, id string, s model.ProjectCreateSpec) (*model.Task, error) {
	return f.record("CreateProject " + id + " " + s.Name)
}
func (f fakeProjects) UpdateProject(_ context.Context, id string, s model.LimitsSpec) (*model.Task, error) {
	return f.record(fmt.Sprint("UpdateProject ", id, " ", s.Limits[0].Value))
}
func (f fakeProjects) DeleteProject(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteProject " + id)
}
func (f fakeProjects) SetProjectGroups(_ context.Context, id string, groups []string) (*model.Task, error) {
	return f.record(fmt.Sprint("SetProjectGroups ", id, " ", groups))
}
func (f fakeProjects) SetProjectQuota(_ context.Context, _, id string, change func([]model.QuotaLineItem) []model.QuotaLineItem) (*model.Task, error) {
	return f.record(fmt.Sprint("SetProjectQuota ", id, " ", change(quotaBefore)))
}

func (f fakeRoles) SetRoles(_ context.Context, _, noun, id string, change func([]model.RoleBinding) []model.RoleBinding) (*model.Task, error) {
	before := []model.RoleBinding{{Principal: "ada", Roles: []model.Role{model.RoleOwner}}}
	return f.record(fmt.Sprint("SetRoles ", noun, " ", id, " ", change(before)))
}

func (f fakeFlavors) CreateFlavor(_ context.Context, s model.FlavorCreateSpec) (*model.Task, error) {
	return f.record("CreateFlavor " + s.Name)
}
func (f fakeFlavors) DeleteFlavor(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteFlavor " + id)
}

func (fakeImages) ImageWarnings(string) []string { return nil }
func (f fakeImages) CreateImage(_ context.Context, name, replication string, body io.Reader) (*model.Task, error) {
	if f.stopAfter > 0 {
		_, err := io.CopyN(io.Discard, body, f.stopAfter)
		return nil, errors.Join(f.fail, err)
	}
	_, err := f.image.ReadFrom(body)
	f.imageErr = err
	if err != nil {
		f.image.Reset()
		return nil, err
	}
	return f.record("CreateImage " + name + " " + replication)
}
func (f fakeImages) DeleteImage(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteImage " + id)
}

func (f fakeZones) CreateZone(_ context.Context, s model.ZoneCreateSpec) (*model.Task, error) {
	return f.record("CreateZone " + s.Name)
}
func (f fakeZones) DeleteZone(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteZone " + id)
}

func (f fakeHosts) CreateHost(_ context.Context, s model.HostCreateSpec) (*model.Task, error) {
	return f.record("CreateHost " + s.Address)
}
func (f fakeHosts) UpdateHost(_ context.Context, id string, spec model.HostUpdateSpec) (*model.Task, error) {
	return f.record("UpdateHost " + id + " " + spec.Username)
}
func (f fakeHosts) DeleteHost(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteHost " + id)
}
func (f fakeHosts) SuspendHost(_ context.Context, id string) (*model.Task, error) {
	return f.record("SuspendHost " + id)
}
func (f fakeHosts) ResumeHost(_ context.Context, id string) (*model.Task, error) {
	return f.record("ResumeHost " + id)
}
func (f fakeHosts) EnterMaintenance(_ context.Context, id string) (*model.Task, error) {
	return f.record("EnterMaintenance " + id)
}
func (f fakeHosts) ExitMaintenance(_ context.Context, id string) (*model.Task, error) {
	return f.record("ExitMaintenance " + id)
}
func (f fakeHosts) SetHostZone(_ context.Context, id string, op model.HostSetAvailabilityZoneOperation) (*model.Task, error) {
	return f.record("SetHostZone " + id + " " + op.AvailabilityZoneID)
}
func (f fakeHosts) CheckHost(_ context.Context, id string) (model.HostReport, error) {
	_, err := f.record("CheckHost " + id)
	return model.HostReport{Findings: []model.Finding{}}, err
}
func (f fakeHosts) CheckNewHost(ctx context.Context, spec model.HostCreateSpec) (model.HostReport, error) {
	return f.CheckHost(ctx, spec.Address)
}
func (f fakeHosts) HostCredentials(context.Context) (model.HostCredentials, error) {
	return model.HostCredentials{}, nil
}
func (f fakeHosts) SyncHost(_ context.Context, id string) (*model.Task, error) {
	return f.record("SyncHost " + id)
}
func (f fakeHosts) SyncHosts(context.Context) (*model.Task, error) { return f.record("SyncHosts") }

func (f fakeDeleted) Restore(_ context.Context, id string, _ model.DeletedRestoreSpec) (*model.Task, error) {
	return f.record("Restore " + id)
}

func (f fakeDeleted) Purge(_ context.Context, id string) (*model.Task, error) {
	return f.record("Purge " + id)
}

func (fakeDeleted) Source(string) (string, error) { return "3 data disks", nil }

func (f fakeOrphans) RemoveOrphan(_ context.Context, id string) (*model.Task, error) {
	return f.record("RemoveOrphan " + id)
}

func (f fakeSubnets) CreateSubnet(_ context.Context, s model.SubnetCreateSpec) (*model.Task, error) {
	return f.record("CreateSubnet " + s.Name)
}
func (f fakeSubnets) UpdateSubnet(_ context.Context, id string, s model.SubnetUpdateSpec) (*model.Task, error) {
	return f.record("UpdateSubnet " + id + " " + s.Name)
}
func (f fakeSubnets) DeleteSubnet(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteSubnet " + id)
}
func (f fakeSubnets) SetDefaultSubnet(_ context.Context, id string) (*model.Task, error) {
	return f.record("SetDefaultSubnet " + id)
}
func (f fakeSubnets) SetPortGroups(_ context.Context, id string, groups []string) (*model.Task, error) {
	return f.record(fmt.Sprint("SetPortGroups ", id, " ", groups))
}

func (f fakeDeployments) UpdateDeployment(_ context.Context, s model.DeploymentUpdateSpec) (*model.Task, error) {
	if s.Egress.TrustBundle == nil {
		return f.record("UpdateDeployment")
	}
	return f.record("UpdateDeployment " + *s.Egress.TrustBundle)
}
func (f fakeClusters) EnableClusterType(_ context.Context, s model.ClusterConfigurationSpec) (*model.Task, error) {
	return f.record("EnableClusterType " + s.Type + " " + s.ImageID)
}
func (f fakeClusters) DisableClusterType(_ context.Context, s model.ClusterConfigurationSpec) (*model.Task, error) {
	return f.record("DisableClusterType " + s.Type)
}
func (f fakeDeployments) SetDeploymentGroups(_ context.Context, groups []string) (*model.Task, error) {
	return f.record(fmt.Sprint("SetDeploymentGroups ", groups))
}
func (f fakeDeployments) SetImageDatastores(_ context.Context, names []string) (*model.Task, error) {
	return f.record(fmt.Sprint("SetImageDatastores ", names))
}
func (f fakeDeployments) PauseSystem(context.Context) (*model.Task, error) {
	return f.record("PauseSystem")
}
func (f fakeDeployments) PauseBackgroundTasks(context.Context) (*model.Task, error) {
	return f.record("PauseBackgroundTasks")
}
func (f fakeDeployments) ResumeSystem(context.Context) (*model.Task, error) {
	return f.record("ResumeSystem")
}

func (f fakeClusters) CreateCluster(_ context.Context, id string, s model.ClusterCreateSpec) (*model.Task, error) {
	if s.EndpointIP != "" && s.EndpointInRange {
		s.Name += " in range"
	}
	return f.record("CreateCluster " + id + " " + s.Name)
}
func (f fakeClusters) UpdateCluster(_ context.Context, id string, s model.ClusterUpdateSpec) (*model.Task, error) {
	if s.Egress.Proxy == nil {
		return f.record("UpdateCluster " + id)
	}
	return f.record("UpdateCluster " + id + " " + s.Egress.Proxy.HTTPProxy)
}
func (f fakeClusters) ResizeCluster(_ context.Context, id string, op model.ClusterResizeOperation) (*model.Task, error) {
	if op.NewWorkerCount == nil {
		return nil, model.Errorf(model.CodeInvalidEntity, "newWorkerCount is missing")
	}
	return f.record(fmt.Sprintf("ResizeCluster %s %d", id, *op.NewWorkerCount))
}
func (f fakeClusters) ChangeClusterVersion(_ context.Context, id string, op model.ClusterChangeVersionOperation) (*model.Task, error) {
	return f.record("ChangeClusterVersion " + id + " " + op.NewImageID)
}
func (f fakeClusters) ResumeClusterWith(_ context.Context, id string, drain model.DrainOptions) (*model.Task, error) {
	return f.record(fmt.Sprintf("ResumeCluster %s %v", id, drain))
}
func (f fakeClusters) ChangeAddOns(_ context.Context, id string, c model.AddOnChange) (*model.Task, error) {
	return f.record("ChangeAddOns " + id + " " + strings.Join(c.Enable, ","))
}

func (f fakeClusters) TriggerMaintenance(_ context.Context, id string) (*model.Task, error) {
	return f.record("TriggerMaintenance " + id)
}
func (f fakeClusters) Delete(_ context.Context, id string, o model.ClusterDeleteOptions) (*model.Task, error) {
	if o.Volumes {
		return f.record("DeleteClusterAndVolumes " + id)
	}
	return f.record("DeleteCluster " + id)
}
func (f fakeClusters) IssueCredential(_ context.Context, id string, u model.ClusterUser) (model.ClusterCredential, error) {
	_, err := f.record(fmt.Sprintf("IssueCredential %s %s %s %t", id, u.Subject, u.Role, u.BreakGlass != nil))
	return model.ClusterCredential{ID: "c1", Token: "secret"}, err
}

func (f fakeVMs) CreateVM(_ context.Context, id string, s model.VMCreateSpec) (*model.Task, error) {
	return f.record("CreateVM " + id + " " + s.Name)
}
func (f fakeVMs) StartVM(_ context.Context, id string) (*model.Task, error) {
	return f.record("StartVM " + id)
}
func (f fakeVMs) StopVM(_ context.Context, id string) (*model.Task, error) {
	return f.record("StopVM " + id)
}
func (f fakeVMs) RestartVM(_ context.Context, id string) (*model.Task, error) {
	return f.record("RestartVM " + id)
}
func (f fakeVMs) SuspendVM(_ context.Context, id string) (*model.Task, error) {
	return f.record("SuspendVM " + id)
}
func (f fakeVMs) ResumeVM(_ context.Context, id string) (*model.Task, error) {
	return f.record("ResumeVM " + id)
}
func (f fakeVMs) ResizeVM(_ context.Context, id string, op model.VMResizeOperation) (*model.Task, error) {
	return f.record("ResizeVM " + id + " " + op.Flavor)
}
func (f fakeVMs) DeleteVM(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteVM " + id)
}
func (f fakeVMs) AttachDisk(_ context.Context, id string, s model.VMDiskOperation) (*model.Task, error) {
	return f.record("AttachDisk " + id + " " + s.DiskID)
}
func (f fakeVMs) DetachDisk(_ context.Context, id string, s model.VMDiskOperation) (*model.Task, error) {
	return f.record("DetachDisk " + id + " " + s.DiskID)
}
func (f fakeVMs) AttachISO(_ context.Context, id, name string, body io.Reader) (*model.Task, error) {
	b, err := io.ReadAll(body)
	if err != nil {
		return nil, err
	}
	return f.record("AttachISO " + id + " " + name + " " + string(b))
}
func (f fakeVMs) DetachISO(_ context.Context, id string) (*model.Task, error) {
	return f.record("DetachISO " + id)
}
func (f fakeVMs) SetMetadata(_ context.Context, id string, s model.VMMetadata) (*model.Task, error) {
	return f.record("SetMetadata " + id + " " + fmt.Sprint(s.Metadata))
}
func (f fakeVMs) AddTag(_ context.Context, id string, s model.Tag) (*model.Task, error) {
	return f.record("AddTag " + id + " " + s.Value)
}
func (f fakeVMs) ImageOfVM(_ context.Context, id string, s model.ImageCreateSpec) (*model.Task, error) {
	return f.record("ImageOfVM " + id + " " + s.Name)
}
func (f fakeVMs) ConsoleTicket(_ context.Context, id string) (*model.Task, error) {
	return f.record("ConsoleTicket " + id)
}
func (f fakeVMs) VMNetworks(_ context.Context, id string) (*model.Task, error) {
	return f.record("VMNetworks " + id)
}

func (f fakeDisks) CreateDisk(_ context.Context, id string, s model.DiskCreateSpec) (*model.Task, error) {
	return f.record("CreateDisk " + id + " " + s.Name)
}
func (f fakeDisks) DeleteDisk(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteDisk " + id)
}

func (f fakeTasks) CancelTask(_ context.Context, id string) (*model.Task, error) {
	return f.record("CancelTask " + id)
}
func (f fakeTasks) TaskTimeline(context.Context, *model.Task) (model.Timeline, error) {
	return model.Timeline{Spans: []model.Span{}}, nil
}
func (f fakeTasks) WatchTask(ctx context.Context, _ string, changed func(model.Task) error) error {
	return f.watch(ctx, changed)
}

func (f fakeAccounts) CreateUser(_ context.Context, s model.UserCreateSpec) (*model.Task, error) {
	return f.record("CreateUser " + s.Name)
}
func (f fakeAccounts) UpdateUser(_ context.Context, id string, _ model.UserUpdateSpec) (*model.Task, error) {
	return f.record("UpdateUser " + id)
}
func (f fakeAccounts) DeleteUser(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteUser " + id)
}
func (f fakeAccounts) ChangePassword(_ context.Context, name, _ string, _ model.PasswordChangeSpec) (*model.Task, error) {
	return f.record("ChangePassword " + name)
}
func (f fakeAccounts) CreateServiceAccount(_ context.Context, id string, s model.ServiceAccountCreateSpec) (*model.Task, error) {
	return f.record("CreateServiceAccount " + id + " " + s.Name)
}
func (f fakeAccounts) DeleteServiceAccount(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteServiceAccount " + id)
}
func (f fakeAccounts) IssueServiceToken(_ context.Context, _ model.Caller, id string, _ model.TokenSpec) (model.Token, error) {
	_, err := f.record("IssueServiceToken " + id)
	return model.Token{}, err
}

func (f fakeTokens) RevokeToken(_ context.Context, id string) (*model.Task, error) {
	return f.record("RevokeToken " + id)
}
func (f fakeTokens) RotateSigningKey(_ context.Context) (*model.Task, error) {
	return f.record("RotateSigningKey")
}
func (fakeTokens) StartLogin(context.Context, model.LoginStartSpec) (model.LoginPrompt, error) {
	return model.LoginPrompt{}, nil
}
func (fakeTokens) Login(context.Context, string, model.LoginSpec) (model.Token, error) {
	return model.Token{}, nil
}

type fakeAuthority struct{ *calls }

func (fakeAuthority) Trust() (pki.Trust, error)                       { return nil, nil }
func (fakeAuthority) Status(context.Context) (model.CAStatus, error)  { return model.CAStatus{}, nil }
func (fakeAuthority) Awaits(string) bool                              { return false }
func (fakeAuthority) Confirm(context.Context, string, []string) error { return nil }
func (f fakeAuthority) StartRotation(context.Context) (*model.Task, error) {
	return f.record("StartRotation")
}
func (f fakeAuthority) FinishRotation(_ context.Context, op model.CAFinishOperation) (*model.Task, error) {
	return f.record(fmt.Sprint("FinishRotation ", op.Force))
}
