package machines

import (
	"context"
	_ "embed"
	"net/http"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A new VM can join by itself: its user data installs the package, and its token has the operator's approval.

//go:embed userdata.sh
var userDataScript string

// Package is a package pleiad-machine that the server offers.
type Package struct{ Architecture, Path, SHA256 string }

func (s *Service) checkSpec(spec model.JoinTokenSpec) error {
	switch {
	case len(spec.Labels) > 0 && !spec.Approve:
		return model.Errorf(model.CodeInvalidEntity, "labels: only a machine that is approved has labels").
			WithAction("add --approve, or give the labels to 'pleiad machine approve MACHINE'")
	case spec.UserData && len(s.Packages) == 0:
		return model.Errorf(model.CodeUnsupported, "userData: this server does not have the package pleiad-machine among its downloads").
			WithAction("install the server from a release's package or archive, or put pleiad-machine into your VMs' image")
	}

	return model.ValidateHostLabels("labels", spec.Labels)
}

func (s *Service) userData(server, token string) string {
	var packages []string
	for _, p := range s.Packages {
		packages = append(packages, p.Architecture+" "+p.Path+" "+p.SHA256)
	}

	quote := strings.NewReplacer("'", `'\''`).Replace
	fill := strings.NewReplacer("@SERVER@", quote(server), "@TOKEN@", quote(token), "@PACKAGES@", quote(strings.Join(packages, "\n")))

	return fill.Replace(userDataScript)
}

// approve registers a machine that was approved in advance. If that is refused, as it is the second time, an operator must decide.
func (s *Service) approve(ctx context.Context, m *model.Machine) error {
	_, err := s.CreateHost(tasks.RequestedBy(ctx, m.Approval.By), model.HostCreateSpec{
		Name: m.Name, Address: m.Name, Driver: model.MachineDriver, Fingerprint: m.Fingerprint,
		UsageTags: []string{model.UsageCloud}, Labels: m.Approval.Labels,
	})
	if err != nil && model.AsError(err).Code.Status() >= http.StatusInternalServerError {
		return err // the machine calls again
	}

	return s.Update(ctx, func(tx *store.Tx) error {
		m, err := store.Machines.Get(tx, m.ID)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		m.Approval = nil

		return store.Machines.Put(tx, m)
	})
}
