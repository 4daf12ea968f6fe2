package hosts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// login is everything that is needed to connect to a host.
type login struct {
	hypervisor.Target
	connector hypervisor.Connector
}

// newLogin returns the login of a host whose driver exists.
func (p *Sessions) newLogin(h *model.Host, password string) login {
	return login{connector: p.connectors[h.Driver], Target: hypervisor.Target{
		Name: h.Name, Address: h.Address, Fingerprint: h.Fingerprint, Username: h.Username, Metadata: h.Metadata,
		Certificate: p.certificate, Key: p.key, Password: password,
		Identity: cmp.Or(h.Facts.FirstIdentity, h.Facts.Identity),
	}}
}

// storedLogin returns the current login of a host.
func (p *Sessions) storedLogin(r store.Reader, id string) (login, error) {
	h, err := store.Hosts.Get(r, id)
	if err != nil {
		return login{}, err
	}
	if p.connectors[h.Driver] == nil {
		return login{}, model.Errorf(model.CodeHostDriver, "this server has no driver %q", h.Driver)
	}
	secret, err := store.Secrets.Get(r, id)
	if err != nil {
		return login{}, err
	}
	return p.newLogin(h, string(secret.Values["password"])), nil
}

func (l login) equal(o login) bool {
	return l.account() == o.account() && l.Fingerprint == o.Fingerprint && maps.Equal(l.Metadata, o.Metadata)
}

// facts asks a host for its facts in a session of its own.
func (l login) facts(ctx context.Context) (fingerprint string, facts model.HostFacts, err error) {
	d, fingerprint, err := l.connector.Connect(ctx, l.Target)
	if err != nil {
		return "", facts, err
	}
	defer func() { _ = d.Close() }() // best effort
	facts, err = d.Facts(ctx)
	return fingerprint, facts, err
}

// account is a credential, which several hosts at one address can share.
type account struct{ address, username, password string }

func (l login) account() account { return account{l.Address, l.Username, l.Password} }

// rejections remembers the passwords that hosts have rejected. Hypervisors and directories lock
// an account after a few failed logins, so background work must not repeat them often.
type rejections struct {
	mu   sync.Mutex
	last map[account]rejection
}

type rejection struct {
	err  error
	time time.Time
}

// check returns the error of a recent rejection. It lets one caller through in each LoginInterval.
func (r *rejections) check(a account, now time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	last, ok := r.last[a]
	if !ok || now.Sub(last.time) < LoginInterval {
		return last.err
	}
	r.last[a] = rejection{last.err, now}
	return nil
}

// record stores the result of a login.
func (r *rejections) record(a account, err error, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if a.password != "" && errors.Is(err, model.ErrorOf(model.CodeHostUnauthorized)) {
		r.last[a] = rejection{err, now}
	} else {
		delete(r.last, a)
	}
}

// forget allows logins to an address again.
func (r *rejections) forget(address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.last, func(a account, _ rejection) bool { return a.address == address })
}

// HostCredentials returns what an operator installs on a host so that it trusts this installation.
func (s *Service) HostCredentials(context.Context) (model.HostCredentials, error) {
	key, err := ssh.ParsePrivateKey(s.Sessions.key)
	if err != nil {
		return model.HostCredentials{}, fmt.Errorf("parse the client key: %w", err)
	}
	_, authority, err := pki.HostAuthority(pki.Pair{Certificate: s.Sessions.certificate, Key: s.Sessions.key})
	if err != nil {
		return model.HostCredentials{}, fmt.Errorf("create the client's authority: %w", err)
	}
	return model.HostCredentials{
		Certificate: string(s.Sessions.certificate), CA: string(authority),
		SSHKey: strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key.PublicKey()))) + " pleiad\n",
	}, nil
}
