package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// checkPlan finds what would stop a script, before anything is created. A person is asked instead,
// and can repeat a step.
func (u *setup) checkPlan(ctx context.Context) error {
	if u.prompt.interactive || u.status == nil {
		return nil
	}
	known, err := u.api.Hosts.All(ctx)
	if err != nil {
		return err
	}
	image, err := u.existingImage(ctx)
	if err != nil {
		return err
	}
	var required []string
	if u.admin != "" && u.adminPassword == "" && !u.done(model.SetupAdministrator) {
		required = append(required, "--admin-password-file")
	}
	if len(known) == 0 && u.host.spec.Address == "" {
		required = append(required, "--host-address")
	}
	if image == nil && u.image.path == "" {
		required = append(required, "--image")
	}
	if len(required) > 0 {
		return usagef("this server's setup requires %s", strings.Join(required, " and "))
	}
	if err := u.checkKubeconfig(); err != nil {
		return err
	}
	return u.checkHostAndSubnet(ctx, known)
}

// checkHostAndSubnet checks a new host, and that the flags are enough for a first subnet.
func (u *setup) checkHostAndSubnet(ctx context.Context, known []model.Host) error {
	isNew, err := u.hostIsNew(ctx, known)
	if err != nil {
		return err
	}
	existing, err := u.api.Subnets.List(ctx)
	if err != nil {
		return err
	}
	var report model.HostReport
	switch {
	case isNew:
		report, err = u.checkHost(ctx)
	case len(existing) == 0 && u.done(model.SetupHost):
		report, err = u.inspectHost(ctx)
	default:
		return nil
	}
	if err != nil || len(existing) > 0 {
		return err
	}
	_, _, err = u.subnet.complete(report)
	return err
}

// hostIsNew reports whether the flags describe a host that is not registered.
func (u *setup) hostIsNew(ctx context.Context, known []model.Host) (bool, error) {
	if u.host.spec.Address == "" {
		return false, nil
	}
	host, err := u.describedHost(ctx, known)
	return host == nil, err
}

// describedHost returns the registered host that the flags describe, or nil.
func (u *setup) describedHost(ctx context.Context, known []model.Host) (*model.Host, error) {
	info, err := u.api.System.Version(ctx)
	if err != nil {
		return nil, err
	}
	spec := u.host.spec
	if spec.Metadata, err = u.host.metadata.parse(); err != nil {
		return nil, err
	}
	for _, h := range known {
		// A setting that the flags leave out may have been an answer of an earlier run.
		given := slices.DeleteFunc(slices.Clone(info.DriverSettings[h.Driver]), func(s model.HostSetting) bool { return spec.Metadata[s.Key] == "" })
		if describes(spec, h, given) {
			return &h, nil
		}
	}
	return nil, nil
}

// checkHost checks the new host. It prints the findings for a person, and else only if they are errors.
func (u *setup) checkHost(ctx context.Context) (report model.HostReport, err error) {
	if !u.prompt.interactive {
		if err := cmp.Or(u.host.checkDriver(ctx, u.api), u.host.complete(u.prompt)); err != nil {
			return report, err
		}
	}
	report, err = u.api.Hosts.CheckNew(ctx, u.host.spec)
	if cause := model.AsError(err); cause.Code == model.CodeHostCertificate && cause.Data["fingerprint"] != "" && u.host.spec.Fingerprint == "" {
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

// hostStep registers the first host.
type hostStep struct{ *setup }

func (u hostStep) ensureHost(ctx context.Context) error {
	if err := u.awaitEarlier(ctx, "CREATE_HOST"); err != nil {
		return err
	}
	known, err := u.api.Hosts.All(ctx)
	if err != nil {
		return err
	}
	isNew, err := u.hostIsNew(ctx, known)
	switch {
	case err != nil:
		return err
	case !isNew && u.done(model.SetupHost):
		return u.skip(model.SetupHost)
	case !isNew && len(known) > 0:
		return u.blocked(model.SetupHost)
	}
	u.host.brief = u.host.spec.Address != ""
	if err := u.host.ask(ctx, u.prompt, u.api); err != nil {
		return err
	}
	if u.prompt.interactive { // checkPlan has checked a script's host
		if _, err := u.checkHost(ctx); err != nil {
			return err
		}
	}
	task, err := u.host.register(ctx, u.session, u.api, "")
	_, err = u.await(ctx, task, err)
	return err
}
