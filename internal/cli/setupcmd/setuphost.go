package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/hostcmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

// setupHost implements wizard.Host with the questions and checks of "host create".
type setupHost struct {
	*kit.Session
	host hostcmd.HostFlags
}

func (u *setupHost) HasAddress() bool { return u.host.Spec.Address != "" }

// Find returns the registered host that the flags describe, or nil.
func (u *setupHost) Find(ctx context.Context, api *client.Client, known []types.Host) (*types.Host, error) {
	info, err := api.System.Version(ctx)
	if err != nil {
		return nil, err
	}
	spec := u.host.Spec
	if spec.Metadata, err = u.host.Metadata.Parse(); err != nil {
		return nil, err
	}
	for _, h := range known {
		// A setting that the flags leave out may have been an answer of an earlier run.
		given := slices.DeleteFunc(slices.Clone(info.DriverSettings[h.Driver]), func(s types.HostSetting) bool { return spec.Metadata[s.Key] == "" })
		if hostcmd.Describes(spec, h, given) {
			return &h, nil
		}
	}
	return nil, nil
}

// Check checks the new host. It prints the findings for a person, and else only if they are errors.
func (u *setupHost) Check(ctx context.Context, api *client.Client) (report types.HostReport, err error) {
	if !u.Prompt.Interactive {
		if err := cmp.Or(u.host.CheckDriver(ctx, api), u.host.Complete(u.Prompt)); err != nil {
			return report, err
		}
	}
	report, err = api.Hosts.CheckNew(ctx, u.host.Spec)
	if cause := types.AsError(err); cause.Code == types.CodeHostCertificate && cause.Data["fingerprint"] != "" && u.host.Spec.Fingerprint == "" {
		return report, kit.WithAction(err, "if this is the host's fingerprint, pass --host-fingerprint "+cause.Data["fingerprint"])
	}
	if err != nil {
		return report, err
	}
	failure := hostcmd.ReportFailure(report)
	if failure == nil && !u.Prompt.Interactive {
		return report, nil
	}
	shown := report
	if failure == nil {
		shown.Choices = nil // the user has just seen them
	}
	return report, errors.Join(hostcmd.PrintReport(&kit.Printer{W: u.Env.Stderr}, shown, u.host.Prefix), failure)
}

func (u *setupHost) Register(ctx context.Context, api *client.Client) (err error) {
	defer restoreOnError(&err, &u.host, u.host)
	u.host.Brief = u.HasAddress()
	if err := u.host.Ask(ctx, u.Prompt, api); err != nil {
		return err
	}
	if u.Prompt.Interactive { // the wizard has checked a script's host
		if _, err := u.Check(ctx, api); err != nil {
			return err
		}
	}
	task, err := u.host.Register(ctx, u.Session, api, "")
	if err != nil {
		return err
	}
	_, err = setupProgress{u.Tasks}.Await(ctx, *task)
	return err
}

func (u *setupHost) OfferTrial() bool {
	return u.Prompt.Offer("Run a trial node first, to find what the host is missing [y/n]? ")
}

func (u *setupHost) Try(ctx context.Context, api *client.Client, host types.Host, spec types.HostTrialSpec) error {
	checked, err := api.Hosts.Check(ctx, host.ID)
	if err != nil {
		return err
	}

	findings, err := hostcmd.Trial(ctx, u.Session, api, kit.Ref{ID: host.ID, Name: host.Name}, checked.TrialCost, spec)
	if err != nil {
		return err
	}

	report := types.HostReport{Findings: findings}
	return errors.Join(hostcmd.PrintReport(&kit.Printer{W: u.Env.Stderr}, report, u.host.Prefix), hostcmd.ReportFailure(report))
}
