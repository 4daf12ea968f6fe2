package main

import (
	"context"
	"io"
	"os"
	"path/filepath"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
)

// The host that a user of the page can register.
const (
	spareHost = "rack-1"
	spareUser = "root"
)

var spareNetworks = []model.HostNetwork{
	{Name: "office", Address: "100.73.1.20/24", Gateway: "100.73.1.1", DNS: []string{"100.73.1.2"}},
	{Name: "vmnet", Address: "100.73.0.1/24", Gateway: "100.73.0.1", DNS: []string{"100.73.0.1"},
		DHCPRanges: []model.AddressRange{{Start: "100.73.0.2", End: "100.73.0.99"}}},
	{Name: "storage"},
}

// connector adds to the fleet what real drivers do for a new host: it asks to confirm a
// fingerprint, offers values for a setting, and describes networks.
type connector struct{ *sim.Fleet }

func (c connector) Describe() hypervisor.Description {
	d := c.Fleet.Describe()
	d.Settings = []model.HostSetting{{Key: "pool", Help: "Storage pool for the disks of VMs"}}
	return d
}

func (c connector) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	if t.Address == spareHost && t.Fingerprint == "" {
		return nil, "", model.Errorf(model.CodeHostCertificate, "host %s presented a certificate that is not trusted yet", t.Address).
			With("fingerprint", sim.Fingerprint(spareHost))
	}
	return c.Fleet.Connect(ctx, t)
}

func (c connector) Inspect(ctx context.Context, t hypervisor.Target) (r model.HostReport, _ error) {
	if t.Address != spareHost {
		return r, nil
	}
	d, _, err := c.Connect(ctx, t)
	if err != nil {
		return r, err
	}
	r.Networks = spareNetworks
	if t.Metadata["pool"] == "" {
		r.Choices = []model.HostChoice{{HostSetting: c.Describe().Settings[0], Values: []string{"default", "fast"}}}
	}
	return r, d.Close()
}

// offerSpares prepares a host to register and a node image to upload, and adds them to the greeting.
func offerSpares(w *world, dir string, greeting map[string]any) error {
	facts := sim.DefaultFacts(32, 64<<30, 1<<40)
	facts.Networks = nil
	for _, n := range spareNetworks {
		facts.Networks = append(facts.Networks, n.Name)
	}
	w.fleet.AddHost(spareHost, facts).SetPassword(idptest.Password)
	greeting["host"] = map[string]string{
		"driver": "sim", "address": spareHost, "username": spareUser, "password": idptest.Password, "fingerprint": sim.Fingerprint(spareHost),
	}
	image, err := nodeImage("v1.37.2")
	if err != nil {
		return err
	}
	content, err := io.ReadAll(image)
	if err != nil {
		return err
	}
	file := filepath.Join(dir, "kubernetes-v1.37.2.tar")
	greeting["imageFile"] = file
	return os.WriteFile(file, content, 0o600)
}
