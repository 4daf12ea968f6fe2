package sim

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// Manager is a connector that reaches all hosts of a fleet through one server, like a vCenter.
// Any address that starts with sim:// leads to it, and the setting "cluster" names the host.
// Its fields must not change while a call is running.
type Manager struct {
	Fleet *Fleet
	// Fingerprint and Password are required from every new session.
	Fingerprint, Password string
	// Report is the result of Inspect.
	Report model.HostReport
	// Rejected counts the logins with a wrong password.
	Rejected atomic.Int32
}

var _ hypervisor.Inspector = (*Manager)(nil)

// Describe implements hypervisor.Connector.
func (m *Manager) Describe() hypervisor.Description {
	return hypervisor.Description{
		Settings: []model.HostSetting{{Key: "cluster", Identifies: true}, {Key: "datastore"}},
		CheckAddress: func(address string) error {
			if !strings.HasPrefix(address, "sim://") {
				return model.Errorf(model.CodeInvalidEntity, "address must start with sim://")
			}
			return nil
		},
	}
}

// Connect implements hypervisor.Connector.
func (m *Manager) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	if err := m.login(t); err != nil {
		return nil, "", err
	}
	d, _, err := m.Fleet.Connect(ctx, hypervisor.Target{Address: path.Base(t.Metadata["cluster"])})
	if err != nil {
		return nil, "", err
	}
	return managed{d, t.Metadata}, m.Fingerprint, nil
}

// Inspect implements hypervisor.Inspector.
func (m *Manager) Inspect(_ context.Context, t hypervisor.Target) (model.HostReport, error) {
	report := m.Report
	report.Findings = slices.Clone(report.Findings)
	return report, m.login(t)
}

func (m *Manager) login(t hypervisor.Target) error {
	if t.Fingerprint != m.Fingerprint {
		return model.Errorf(model.CodeHostCertificate, "cannot verify the certificate of %s", t.Address).With("fingerprint", m.Fingerprint)
	}
	if t.Password != m.Password {
		m.Rejected.Add(1)
		return model.Errorf(model.CodeHostUnauthorized, "%s rejected the password", t.Address)
	}
	return nil
}

// managed is a session through a Manager.
type managed struct {
	hypervisor.Driver
	settings map[string]string
}

func (d managed) Facts(ctx context.Context) (model.HostFacts, error) {
	facts, err := d.Driver.Facts(ctx)
	facts.Identity = path.Base(d.settings["cluster"]) // a name or a path
	if only := d.settings["datastore"]; only != "" {
		facts.Datastores = slices.DeleteFunc(facts.Datastores, func(s model.HostDatastore) bool { return s.Name != only })
	}
	return facts, err
}
