package ec2

import (
	"context"
	"errors"
	"strings"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
)

// Connector connects to EC2 with an access key: its ID is the user name, and its secret the password.
type Connector struct{}

var _ hypervisor.Inspector = Connector{}

// Describe implements hypervisor.Connector.
func (Connector) Describe() hypervisor.Description {
	return hypervisor.Description{
		ImageFormats: []string{imageFormat}, Unsupported: unsupported, Settings: allSettings, NetworksSetting: subnetSetting.Key,
		TrialCost:  "run an instance and two volumes for some minutes, and store the image as a snapshot, all of which AWS bills",
		Recognizes: func(t hypervisor.Target) bool { return amazon.MatchString(strings.ToLower(t.Address)) },
	}
}

// Connect implements hypervisor.Connector. The fingerprint is empty if a trusted CA has issued the certificate.
func (Connector) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	s, err := newSession(t)
	if err != nil {
		return nil, "", err
	}
	d := newDriver(s)
	if err := d.call(ctx, "open a session", queryTimeout, d.network.checkPlace); err != nil {
		return nil, "", errors.Join(err, d.Close())
	}
	fingerprint, _ := pki.ParseFingerprint(t.Fingerprint) // the transport has checked it
	return d, fingerprint, nil
}

// Driver is a session with one zone of a VPC.
type Driver struct {
	hypervisor.Minimal
	*session
	compute   compute
	network   network
	volumes   volumes
	snapshots snapshots
}

var (
	_ hypervisor.Addresser = (*Driver)(nil)
	_ hypervisor.Router    = (*Driver)(nil)
)

func newDriver(s *session) *Driver {
	return &Driver{session: s, compute: compute{s}, network: network{s}, volumes: volumes{s}, snapshots: snapshots{s}}
}

// Close implements hypervisor.Driver.
func (d *Driver) Close() error {
	d.transport.CloseIdleConnections()
	return nil
}
