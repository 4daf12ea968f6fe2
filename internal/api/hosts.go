package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	conditions "github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/store"
)

// Hosts is the service that manages hosts.
type Hosts interface {
	CreateHost(ctx context.Context, spec model.HostCreateSpec) (*model.Task, error)
	UpdateHost(ctx context.Context, id string, spec model.HostUpdateSpec) (*model.Task, error)
	DeleteHost(ctx context.Context, id string) (*model.Task, error)
	SuspendHost(ctx context.Context, id string) (*model.Task, error)
	ResumeHost(ctx context.Context, id string) (*model.Task, error)
	EnterMaintenance(ctx context.Context, hostID string) (*model.Task, error)
	ExitMaintenance(ctx context.Context, hostID string) (*model.Task, error)
	SetHostZone(ctx context.Context, hostID string, op model.HostSetAvailabilityZoneOperation) (*model.Task, error)
	CheckHost(ctx context.Context, id string) (model.HostReport, error)
	CheckNewHost(ctx context.Context, spec model.HostCreateSpec) (model.HostReport, error)
	HostCredentials(ctx context.Context) (model.HostCredentials, error)
	// SyncHost refreshes the state of a host, SyncHosts that of all hosts.
	SyncHost(ctx context.Context, id string) (*model.Task, error)
	SyncHosts(ctx context.Context) (*model.Task, error)
}

// Trials is the service that tries a host with a real node.
type Trials interface {
	TryHost(ctx context.Context, id string, spec model.HostTrialSpec) (*model.Task, error)
}

var hosts = &noun[model.Host]{
	description: description{tag: "hosts", kind: "host", path: "/v1/hosts", notFound: model.CodeHostNotFound},
	source:      stored(store.Hosts),
	head:        func(v *model.Host) head { return headOf(&v.Meta) },
	conditions:  func(v *model.Host) *[]model.Condition { return &v.Conditions },
	complete: func(v *model.Host) {
		orEmpty(&v.UsageTags)
		v.Warnings = append(v.Warnings, v.MetadataWarnings()...)
	},
	relate: func(ctx context.Context, from objects, v *model.Host) error {
		d, err := theDeployment(ctx, from)
		v.EffectiveCPUOvercommit, v.Health = model.OvercommitOf(d, v), conditions.OfHost(v)
		return err
	},
}

func hostRoutes(s *server) {
	d := deployments // hosts are created and listed under their deployment
	listIn(s, d.op("listHosts", "GET /v1/deployments/{id}/hosts", "List hosts"), d, "", hosts)
	change(s, d.op("createHost", "POST /v1/deployments/{id}/hosts", "Register a host"), d, inDeployment(s, s.Hosts.CreateHost))
	act(s, d.op("syncHosts", "POST /v1/deployments/{id}/sync_hosts_config", "Refresh the state of all hosts"), d, onDeployment(s, s.Hosts.SyncHosts))

	get(s, hosts.op("getHost", "GET /v1/hosts/{id}", "Show a host"), hosts)
	change(s, hosts.op("updateHost", "PATCH /v1/hosts/{id}", "Change the credentials, the trusted certificate or the settings of a host"), hosts, s.Hosts.UpdateHost)
	act(s, hosts.op("deleteHost", "DELETE /v1/hosts/{id}", "Remove a host"), hosts, s.Hosts.DeleteHost)
	act(s, hosts.op("suspendHost", "POST /v1/hosts/{id}/suspend", "Stop placing VMs on a host"), hosts, s.Hosts.SuspendHost)
	act(s, hosts.op("resumeHost", "POST /v1/hosts/{id}/resume", "Resume placing VMs on a suspended host"), hosts, s.Hosts.ResumeHost)
	act(s, hosts.op("enterMaintenance", "POST /v1/hosts/{id}/enter_maintenance", "Evacuate a host"), hosts, s.Hosts.EnterMaintenance)
	act(s, hosts.op("exitMaintenance", "POST /v1/hosts/{id}/exit_maintenance", "End the maintenance of a host"), hosts, s.Hosts.ExitMaintenance)
	act(s, hosts.op("provisionHost", "POST /v1/hosts/{id}/provision", "Refresh the state of a host"), hosts, s.Hosts.SyncHost)
	change(s, hosts.op("setHostZone", "POST /v1/hosts/{id}/set_availability_zone", "Assign an availability zone to a host that has none"), hosts, s.Hosts.SetHostZone)
	change(s, hosts.op("tryHost", "POST /v1/hosts/{id}/trial", "Run a trial node on a host, and delete it"), hosts, s.Trials.TryHost)
	listIn(s, hosts.op("listHostVMs", "GET /v1/hosts/{id}/vms", "List the VMs on a host"), hosts, "hostId", vms)
	listIn(s, hosts.op("listHostTasks", "GET /v1/hosts/{id}/tasks", "List the tasks of a host"), hosts, "entityId", tasks, "state")

	read(s, hosts.op("getHostCredentials", "GET /v1/host-credentials", "Show the certificate and the SSH key that hosts must trust"), s.Hosts.HostCredentials)

	o := hosts.op("checkHost", "POST /v1/hosts/{id}/check", "Check a registered host")
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, o, func(ctx context.Context, in *byID) (*answer[model.HostReport], error) {
		if !validID(in.ID) {
			return answered(ctx, s, model.HostReport{}, hosts.missing(in.ID))
		}
		report, err := s.Hosts.CheckHost(ctx, in.ID)
		return answered(ctx, s, report, err)
	})

	o = withBody(hosts.op("checkNewHost", "POST /v1/host-checks", "Check a host before registering it"))
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, o, func(ctx context.Context, in *withSpec[model.HostCreateSpec]) (*answer[model.HostReport], error) {
		report, err := s.Hosts.CheckNewHost(ctx, in.Body)
		return answered(ctx, s, report, err)
	})
}
