package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// setupHost implements wizard.Host with the questions and checks of "host create".
type setupHost struct {
	*session
	host hostFlags
}

func (u *setupHost) HasAddress() bool { return u.host.spec.Address != "" }

// Find returns the registered host that the flags describe, or nil.
func (u *setupHost) Find(ctx context.Context, api *client.Client, known []types.Host) (*types.Host, error) {
	info, err := api.System.Version(ctx)
	if err != nil {
		return nil, err
	}
	spec := u.host.spec
	if spec.Metadata, err = u.host.metadata.parse(); err != nil {
		return nil, err
	}
	for _, h := range known {
		// A setting that the flags leave out may have been an answer of an earlier run.
		given := slices.DeleteFunc(slices.Clone(info.DriverSettings[h.Driver]), func(s types.HostSetting) bool { return spec.Metadata[s.Key] == "" })
		if describes(spec, h, given) {
			return &h, nil
		}
	}
	return nil, nil
}

// Check checks the new host. It prints the findings for a person, and else only if they are errors.
func (u *setupHost) Check(ctx context.Context, api *client.Client) (report types.HostReport, err error) {
	if !u.prompt.interactive {
		if err := cmp.Or(u.host.checkDriver(ctx, api), u.host.complete(u.prompt)); err != nil {
			return report, err
		}
	}
	report, err = api.Hosts.CheckNew(ctx, u.host.spec)
	if cause := types.AsError(err); cause.Code == types.CodeHostCertificate && cause.Data["fingerprint"] != "" && u.host.spec.Fingerprint == "" {
		return report, withAction(err, "if this is the host's fingerprint, pass --host-fingerprint "+cause.Data["fingerprint"])
	}
	if err != nil {
		return report, err
	}
	failure := reportFailure(report)
	if failure == nil && !u.prompt.interactive {
		return report, nil
	}
	shown := report
	if failure == nil {
		shown.Choices = nil // the user has just seen them
	}
	return report, errors.Join(printReport(&printer{w: u.env.Stderr}, shown, u.host.prefix), failure)
}

func (u *setupHost) Register(ctx context.Context, api *client.Client) (err error) {
	defer restoreOnError(&err, &u.host, u.host)
	u.host.brief = u.HasAddress()
	if err := u.host.ask(ctx, u.prompt, api); err != nil {
		return err
	}
	if u.prompt.interactive { // the wizard has checked a script's host
		if _, err := u.Check(ctx, api); err != nil {
			return err
		}
	}
	task, err := u.host.register(ctx, u.session, api, "")
	if err != nil {
		return err
	}
	_, err = setupProgress{u.tasks}.Await(ctx, *task)
	return err
}
