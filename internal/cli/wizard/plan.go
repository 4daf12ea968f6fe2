package wizard

import (
	"cmp"
	"context"
	"strings"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clierr"
)

// The names that the wizard proposes.
const (
	DefaultTenant  = "main"
	DefaultProject = "main"
	DefaultCluster = "first"
	defaultSubnet  = "nodes"
)

// Plan is what the user has chosen in advance. For an empty field, the wizard uses what the server
// has, asks, or takes a default.
type Plan struct {
	Subnet SubnetChoice
	Image  ImageFile // if it has a path, the caller opens and closes it

	Tenant, Project string
	Limits          []types.QuotaLineItem // of both the tenant and the project

	// Trial runs a trial node before the cluster, without offering it first.
	Trial bool

	Cluster     string
	SkipCluster bool
	Workers     int
	AskWorkers  bool     // Workers is only a proposal
	AddOns      []string // nil for the image's default add-ons
}

// needsKubeconfig reports whether the user should expect a Kubernetes cluster.
func (p *Plan) needsKubeconfig() bool {
	return !p.SkipCluster && cmp.Or(p.Image.ClusterType(), preferredType) == string(types.Kubernetes)
}

// checkPlan finds what would stop a script, before anything is created. A person is asked instead,
// and can repeat a step.
func (r *run) checkPlan(ctx context.Context) error {
	if r.Terminal.Interactive() || r.server.Status == nil {
		return nil
	}
	known, err := r.server.API.Hosts.All(ctx)
	if err != nil {
		return err
	}
	image, err := r.existingImage(ctx)
	if err != nil {
		return err
	}
	var required []string
	if r.Login.MissingPassword() && !r.done(types.SetupAdministrator) {
		required = append(required, "--admin-password-file")
	}
	if len(known) == 0 && !r.Host.HasAddress() {
		required = append(required, "--host-address")
	}
	if image == nil && r.plan.Image.Path == "" {
		required = append(required, "--image")
	}
	if len(required) > 0 {
		return clierr.Usagef("this server's setup requires %s", strings.Join(required, " and "))
	}
	if r.plan.needsKubeconfig() {
		if err := r.Workstation.CheckKubeconfig(); err != nil {
			return err
		}
	}
	return r.checkHostAndSubnet(ctx, known)
}

// checkHostAndSubnet checks a new host, and that the flags are enough for a first subnet.
func (r *run) checkHostAndSubnet(ctx context.Context, known []types.Host) error {
	isNew, err := r.hostIsNew(ctx, known)
	if err != nil {
		return err
	}
	existing, err := r.server.API.Subnets.List(ctx)
	if err != nil {
		return err
	}
	var report types.HostReport
	switch {
	case isNew:
		report, err = r.Host.Check(ctx, r.server.API)
	case len(existing) == 0 && r.done(types.SetupHost):
		report, err = r.inspectHost(ctx)
	default:
		return nil
	}
	if err != nil || len(existing) > 0 {
		return err
	}
	_, _, err = r.plan.Subnet.complete(report)
	return err
}
