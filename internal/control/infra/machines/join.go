package machines

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// joinToken is what the store has of a token.
type joinToken struct {
	// ID is the token's fingerprint.
	ID          string `json:"id"`
	ExpiresTime int64  `json:"expiresTime"`
	// Machines is the number that may join, and Joined the number that have.
	Machines int `json:"machines"`
	Joined   int `json:"joined"`

	Approval *model.MachineApproval `json:"approval,omitempty"`
}

var joinTokens = store.NewCollection("join-tokens", store.Schema[joinToken]{ID: func(t *joinToken) string { return t.ID }})

const (
	// keepExpired is how long a refusal can still say that a token has expired.
	keepExpired = 7 * 24 * time.Hour
	// minKey is the length of crypto/rand.Text.
	minKey   = 26
	newToken = "ask an operator for a new one from 'pleiad machine token'"
)

// CreateJoinToken returns a new token. The store has only its hash.
func (s *Service) CreateJoinToken(ctx context.Context, spec model.JoinTokenSpec) (t model.JoinToken, _ error) {
	if _, err := s.answerer(); err != nil {
		return t, err
	}
	if err := s.checkSpec(spec); err != nil {
		return t, err
	}
	if upgraded, err := s.Upgraded(ctx); err != nil || !upgraded { // they would put any VM of any tenant on a machine
		return t, cmp.Or[error](err, model.Errorf(model.CodeStateError, "servers of an older release are running").WithAction("upgrade them first"))
	}
	trust, err := s.Trust()
	if err != nil {
		return t, err
	}
	t.Token, t.Machines = link.Token(rand.Text(), trust.Current().Fingerprint()), cmp.Or(spec.Machines, 1)
	t.ExpiresTime = s.Now() + cmp.Or(int64(spec.ValidSeconds)*1000, model.DefaultJoinValidity.Milliseconds())

	server := s.URLs("")[0]
	t.Command = fmt.Sprintf("echo %s | sudo pleiad-machine join %s", t.Token, server)
	if spec.UserData {
		t.UserData = s.userData(server, t.Token)
	}

	stored := &joinToken{ID: link.Fingerprint(t.Token), ExpiresTime: t.ExpiresTime, Machines: t.Machines}
	if spec.Approve {
		stored.Approval = &model.MachineApproval{By: tasks.UserOf(ctx), Labels: spec.Labels}
	}

	return t, s.Update(ctx, func(tx *store.Tx) error {
		if err := s.forgetExpired(tx); err != nil {
			return err
		}
		return joinTokens.Put(tx, stored)
	})
}

func (s *Service) forgetExpired(tx *store.Tx) error {
	all, _, err := joinTokens.List(s.Store, store.Query{})
	old := slices.DeleteFunc(all, func(t *joinToken) bool { return s.Now() < t.ExpiresTime+keepExpired.Milliseconds() })
	for _, t := range old[:min(len(old), tasks.BatchSize)] {
		err = errors.Join(err, store.IgnoreNotFound(joinTokens.Delete(tx, t.ID)))
	}
	return err
}

// Join records a machine that has a valid token. A refusal does not use the token up. A machine
// that has joined before only learns the servers again, so a lost answer does no harm.
func (s *Service) Join(ctx context.Context, key string, j link.Join) (link.Welcome, error) {
	var m *model.Machine
	err := s.Update(ctx, func(tx *store.Tx) error {
		token, err := s.unexpired(tx, j.Token)
		if err != nil {
			return err
		}
		m, err = store.Machines.Find(tx, "fingerprint", store.Key(link.Fingerprint(key)))
		switch {
		case err == nil && !m.Inventory.SharesCard(j.Inventory):
			return errCopy(m)
		case !errors.Is(err, store.ErrNotFound):
			return err
		case token.Joined >= token.Machines:
			return model.Errorf(model.CodeInvalidAuthToken, "the token has already been used by %s", model.Count(token.Joined, "machine")).WithAction(newToken)
		}
		if err := s.checkNew(tx, key, j); err != nil {
			return err
		}
		token.Joined++
		m = &model.Machine{Meta: s.NewMeta("machine", j.Name), Fingerprint: link.Fingerprint(key), Inventory: j.Inventory, Approval: token.Approval}
		task := s.CompletedTask("JOIN_MACHINE", model.Entity{ID: m.ID, Kind: m.Kind})
		return errors.Join(joinTokens.Put(tx, token), store.Machines.Put(tx, m), store.Tasks.Put(tx, task))
	})
	if err != nil {
		return link.Welcome{}, err
	}
	return s.welcome(m)
}

func (s *Service) unexpired(tx *store.Tx, text string) (*joinToken, error) {
	token, err := joinTokens.Get(tx, link.Fingerprint(text))
	switch {
	case errors.Is(err, store.ErrNotFound):
		return nil, model.Errorf(model.CodeInvalidAuthToken, "this server does not know the token").WithAction(newToken)
	case err == nil && s.Now() >= token.ExpiresTime:
		expiry := time.UnixMilli(token.ExpiresTime).UTC().Format("2006-01-02 15:04 UTC")
		return nil, model.Errorf(model.CodeInvalidAuthToken, "the token expired at %s", expiry).WithAction(newToken)
	}
	return token, err
}

// checkNew returns why a machine cannot join.
func (s *Service) checkNew(tx *store.Tx, key string, j link.Join) error {
	if len(key) < minKey {
		return model.Errorf(model.CodeInvalidEntity, "the machine's key must have at least %d characters", minKey)
	}
	if err := hosts.CheckName(j.Name); err != nil {
		return model.AsError(err).WithAction("choose another one with --name")
	}
	if err := cmp.Or(j.Inventory.Validate(), j.Inventory.CheckRuntimes(), s.checkArchitecture(j.Inventory.Architecture)); err != nil {
		return err
	}
	switch twin, err := store.Machines.Find(tx, "machineId", store.Key(j.Inventory.MachineID)); {
	case err == nil && twin.Inventory.SharesCard(j.Inventory):
		return errTaken(twin, "this machine has already joined as %s, with another key")
	case err == nil:
		return errCopy(twin)
	}
	if namesake, err := store.Machines.FindName(tx, store.Key(j.Name)); err == nil {
		return errTaken(namesake, "a machine named %s has already joined")
	}
	return nil
}

// checkArchitecture refuses a machine that can run none of the node images, unless there are none yet.
func (s *Service) checkArchitecture(architecture string) error {
	images, _, err := store.Images.List(s.Store, store.Query{})
	images = slices.DeleteFunc(images, func(img *model.Image) bool { return img.Node == nil })
	runs := func(img *model.Image) bool {
		return placement.Image{Architecture: img.Node.Architecture}.RunsOn(architecture, nil)
	}
	if err != nil || len(images) == 0 || slices.ContainsFunc(images, runs) {
		return err
	}
	return model.Errorf(model.CodeUnsupported, "the machine's architecture is %s, but the node images are for %s", architecture, images[0].Node.Architecture).
		WithAction("use another machine, or first upload a node image for %s", architecture)
}

func errCopy(original *model.Machine) error {
	return model.Errorf(model.CodeInvalidRegistered, "this machine is a copy of machine %s: it has the same identity, but other network cards", original.Name).
		WithAction("on the copy, run 'pleiad-machine leave --force; rm -f /etc/machine-id /var/lib/dbus/machine-id; systemd-machine-id-setup', and join again")
}

func errTaken(m *model.Machine, format string) error {
	return model.Errorf(model.CodeNameTaken, format, m.Name).
		WithAction("if it was reinstalled, an operator must first run 'pleiad machine delete %s'; otherwise choose another --name", m.Name)
}
