package vsphere

import (
	"cmp"
	"context"
	"crypto/x509"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// loginPause is how long a rejected password is not sent again. By default, vCenter locks an
// account after five failures in three minutes.
const loginPause = 5 * time.Minute

// Connector connects to vCenter and ESXi, with one session per credential. The zero value is
// ready for use.
type Connector struct {
	roots     *x509.CertPool // nil means those of the system
	keepAlive time.Duration  // 0 means keepAliveInterval

	opening  driverkit.Locks // by address
	rejected sync.Map        // the time of the last failed login, by credential

	mu       sync.Mutex
	sessions map[credential]*session
}

type credential struct{ address, fingerprint, username, password string }

// Describe implements hypervisor.Connector.
func (*Connector) Describe() hypervisor.Description {
	return hypervisor.Description{
		ImageFormats: []string{partOVA, partVMDK, partTemplate},
		Settings: []model.HostSetting{
			settingDatacenter, settingCluster, settingPool, settingFolder, settingDatastore,
			settingDatastoreCluster, settingPolicy, settingNetworks, settingClone,
		},
		DatastoresSetting: settingDatastore.Key, NetworksSetting: settingNetworks.Key,
		Recognizes: func(t hypervisor.Target) bool { return t.Username != "" && t.Password != "" },
	}
}

// Connect implements hypervisor.Connector.
func (c *Connector) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	h, err := c.open(ctx, t, false)
	if err != nil {
		return nil, "", err
	}
	err = h.call(ctx, "list its inventory", queryTimeout, func(ctx context.Context) error {
		return h.resolve(ctx, &selection{values: t.Metadata})
	})
	if err != nil {
		_ = h.release() // the first error is the one that matters
		return nil, "", err
	}
	return &Driver{h}, h.credential.fingerprint, nil
}

// open returns a host whose settings are not resolved yet. With retry, it sends a password
// even if it was just rejected.
func (c *Connector) open(ctx context.Context, t hypervisor.Target, retry bool) (*host, error) {
	h := &host{Host: driverkit.HostOf(t), settings: t.Metadata, firstIdentity: t.Identity}
	return h, h.call(ctx, "open a session", loginTimeout, func(ctx context.Context) error {
		key := credential{address: driverkit.WithPort(strings.ToLower(t.Address), "443"), username: t.Username, password: t.Password}
		pin, err := driverkit.Confirm(ctx, key.address, t.Fingerprint, c.roots)
		if err != nil {
			return err
		}
		if t.Username == "" || t.Password == "" {
			return h.Errorf(model.CodeHostUnauthorized, "requires a user name and a password").
				WithAction("pass them with --username and --password-file")
		}
		if key.fingerprint = pin.Fingerprint(); retry {
			c.rejected.Delete(key)
		}
		h.session, err = c.acquire(ctx, key, pin)
		h.release = sync.OnceValue(func() error { return c.release(h.session) })
		return err
	})
}

func (c *Connector) acquire(ctx context.Context, key credential, pin *driverkit.Pin) (*session, error) {
	unlock, err := c.opening.Lock(ctx, key.address)
	if err != nil {
		return nil, err
	}
	defer unlock()
	c.mu.Lock()
	s := c.sessions[key]
	if s != nil {
		s.users++
	}
	c.mu.Unlock()
	if s != nil {
		return s, nil
	}
	s = &session{credential: key, rejected: &c.rejected, users: 1}
	if err := s.open(ctx, pin, cmp.Or(c.keepAlive, keepAliveInterval)); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.sessions == nil {
		c.sessions = map[credential]*session{}
	}
	c.sessions[key] = s
	return s, nil
}

func (c *Connector) release(s *session) error {
	c.mu.Lock()
	s.users--
	last := s.users == 0
	if last {
		delete(c.sessions, s.credential)
	}
	c.mu.Unlock()
	if !last {
		return nil
	}
	return s.close()
}
