package accounts

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// SetupLinkLifetime is how long a setup link works.
	SetupLinkLifetime = 24 * time.Hour
	// maxSetupLinks is how many links are remembered. Each start of each replica adds one.
	maxSetupLinks = 100
	setupID       = "setup"
)

// SetupLinks has a single record, so that all uses of all links conflict with each other.
var SetupLinks = store.NewCollection("setup-links", store.Schema[setupRecord]{
	ID: func(r *setupRecord) string { return r.ID },
})

type setupRecord struct {
	ID    string      `json:"id"`
	Links []setupLink `json:"links"`
}

// setupLink is kept after it has ended, so that its holder learns why it does not work.
type setupLink struct {
	Hash        []byte `json:"hash"`
	ExpiresTime int64  `json:"expiresTime"`
	// Ended is the code of the error for a link that ended before it expired.
	Ended model.Code `json:"ended,omitempty"`
}

func (l setupLink) open() bool { return l.Ended == "" }

// end ends all open links.
func (r *setupRecord) end(why model.Code) {
	for i, l := range r.Links {
		if l.open() {
			r.Links[i].Ended = why
		}
	}
}

func readSetup(r store.Reader) (*setupRecord, error) {
	record, err := SetupLinks.Get(r, setupID)
	if errors.Is(err, store.ErrNotFound) {
		return &setupRecord{ID: setupID}, nil
	}
	return record, err
}

func hashOfLink(token string) []byte {
	sum := sha256.Sum256([]byte("setup " + token))
	return sum[:]
}

func refusedLink(code model.Code) error {
	const (
		another = "restart the server, which prints a new link, or log in with admin.token and run 'pleiad setup link'"
		signIn  = "sign in, or ask that administrator for an account"
	)
	switch code {
	case model.CodeSetupLinkExpired:
		return model.Errorf(code, "the setup link has expired").WithAction(another)
	case model.CodeSetupLinkUsed:
		return model.Errorf(code, "a setup link was already used to create the first administrator").WithAction(signIn)
	case model.CodeSetupNotRequired:
		return model.Errorf(code, "the installation already has an administrator").WithAction(signIn)
	}
	return model.Errorf(code, "this installation did not issue the setup link").WithAction("copy the whole link from the server's output; or %s", another)
}

// SetupRequired reports whether nobody can administer the installation by signing in.
func (s *Service) SetupRequired() (bool, error) { return s.setupRequired(s.Store) }

func (s *Service) setupRequired(r store.Reader) (bool, error) {
	d, err := theDeployment(r)
	if err != nil {
		return false, err
	}
	for _, b := range policy.SystemScope(d).Bindings {
		if !slices.Contains(b.Roles, model.RoleAdministrator) {
			continue
		}
		if can, err := s.canSignIn(r, b.Principal); can || err != nil {
			return false, err
		}
	}
	return true, nil
}

func theDeployment(r store.Reader) (*model.Deployment, error) {
	all, _, err := store.Deployments.List(r, store.Query{Limit: 1})
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, errors.New("the server has no deployment")
	}
	return all[0], nil
}

// canSignIn reports whether a principal is an enabled local user, or belongs to a configured provider.
func (s *Service) canSignIn(r store.Reader, principal string) (bool, error) {
	if policy.IsLocal(principal) {
		u, err := store.Users.Find(r, "name", store.Key(principal))
		return err == nil && !u.Disabled, store.IgnoreNotFound(err)
	}
	provider := principal[:strings.IndexAny(principal, `:\`)]
	return slices.ContainsFunc(s.Auth.providers.Current().List(), func(p model.IdentityProvider) bool { return p.Name == provider }), nil
}

// NewSetupLink issues a link that creates the first administrator. Earlier links stay valid,
// because each replica prints its own.
func (s *Service) NewSetupLink(ctx context.Context) (model.SetupLink, error) {
	link := model.SetupLink{Token: rand.Text(), ExpiresTime: s.Clock().Add(SetupLinkLifetime).UnixMilli()}
	err := s.Update(ctx, func(tx *store.Tx) error {
		tx.Frees() // a server must start when its disk is nearly full
		if err := s.requireSetup(tx); err != nil {
			return err
		}
		record, err := readSetup(tx)
		if err != nil {
			return err
		}
		record.Links = append(record.Links, setupLink{Hash: hashOfLink(link.Token), ExpiresTime: link.ExpiresTime})
		record.Links = record.Links[max(len(record.Links)-maxSetupLinks, 0):]
		return SetupLinks.Put(tx, record)
	})
	if err != nil {
		return model.SetupLink{}, err
	}
	return link, nil
}

// SetupLinkIfNeeded is NewSetupLink for a server that starts. It returns nil if an administrator
// can sign in, and records a new link in the audit log.
func (s *Service) SetupLinkIfNeeded(ctx context.Context) (*model.SetupLink, error) {
	entry := model.AuditEntry{User: model.FirstAdministrator, Operation: "printSetupLink", Status: http.StatusCreated}
	link, err := s.NewSetupLink(s.Audit.Begin(ctx, &entry))
	if errors.Is(err, model.ErrorOf(model.CodeSetupNotRequired)) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return &link, s.Audit.Record(ctx, entry)
}

func (s *Service) requireSetup(r store.Reader) error {
	required, err := s.setupRequired(r)
	if err == nil && !required {
		return refusedLink(model.CodeSetupNotRequired)
	}
	return err
}

// CheckSetupLink returns an error unless the token of a link can create the first administrator.
func (s *Service) CheckSetupLink(token string) error {
	_, err := s.checkLink(s.Store, token)
	return err
}

func (s *Service) checkLink(r store.Reader, token string) (*setupRecord, error) {
	record, err := readSetup(r)
	if err != nil {
		return nil, err
	}
	hash := hashOfLink(strings.TrimSpace(token))
	i := slices.IndexFunc(record.Links, func(l setupLink) bool { return subtle.ConstantTimeCompare(l.Hash, hash) == 1 })
	if i < 0 {
		return nil, refusedLink(model.CodeSetupLinkInvalid)
	}
	link := record.Links[i]
	if link.Ended == model.CodeSetupLinkUsed {
		return nil, refusedLink(link.Ended)
	}
	if err := s.requireSetup(r); err != nil {
		return nil, err
	}
	if !link.open() || link.ExpiresTime <= s.Now() {
		return nil, refusedLink(model.CodeSetupLinkExpired)
	}
	return record, nil
}

// CreateFirstAdministrator creates a local user with the role administrator, and ends all setup
// links in the same transaction.
func (s *Service) CreateFirstAdministrator(ctx context.Context, spec model.SetupSpec) (*model.Task, error) {
	if err := s.CheckSetupLink(spec.Token); err != nil { // before a stranger can make the server hash
		return nil, err
	}
	if err := policy.ValidateName("name", spec.Name); err != nil {
		return nil, err
	}
	hash, err := s.Auth.hasher.hash(ctx, spec.Password)
	if err != nil {
		return nil, err
	}
	u := &model.User{Meta: s.NewMeta("user", spec.Name), Password: hash}
	task := s.CompletedTask("CREATE_USER", model.Entity{ID: u.ID, Kind: u.Kind})
	return task, s.Update(tasks.RequestedBy(ctx, u.Name), func(tx *store.Tx) error {
		record, err := s.checkLink(tx, spec.Token)
		if err != nil {
			return err
		}
		record.end(model.CodeSetupLinkUsed)
		if err := s.addAdministrator(tx, u); err != nil {
			return err
		}
		return errors.Join(SetupLinks.Put(tx, record), store.Tasks.Put(tx, task))
	})
}

// addAdministrator stores a user with the role. Tokens that were issued for the name before must
// not get the role, not even for a moment.
func (s *Service) addAdministrator(tx *store.Tx, u *model.User) error {
	if _, err := store.Users.Find(tx, "name", store.Key(u.Name)); err == nil {
		return model.Errorf(model.CodeNameTaken, "there is already a user named %s", u.Name).With("name", u.Name).WithAction("choose another name")
	}
	held, _, err := store.Tokens.List(tx, store.Query{Index: "subject", Value: u.Name})
	if err != nil {
		return err
	}
	for _, r := range held {
		s.Auth.revoke(r)
		if err := store.Tokens.Put(tx, r); err != nil {
			return err
		}
	}
	d, err := theDeployment(tx)
	if err != nil {
		return err
	}
	d.RoleBindings = model.ChangeRoles(d.RoleBindings, model.RoleBindingDelta{Principal: u.Name, Action: "ADD", Role: model.RoleAdministrator})
	return errors.Join(store.Users.Put(tx, u), store.Deployments.Put(tx, d))
}

// Run ends the setup links as soon as an administrator is created without one, until ctx ends.
// A link in an old log would otherwise work again when that administrator is disabled.
func (s *Service) Run(ctx context.Context) {
	users := store.Users.Watch(ctx, s.Store, store.WatchOptions{})
	deployments := store.Deployments.Watch(ctx, s.Store, store.WatchOptions{Present: true})
	check := func() {
		if err := s.endNeedlessLinks(ctx); err != nil && ctx.Err() == nil {
			s.Log.Warn("cannot end the setup links", "error", err)
		}
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() {
		for range users {
			check()
		}
	})
	for range deployments {
		check()
	}
}

func (s *Service) endNeedlessLinks(ctx context.Context) error {
	if record, err := readSetup(s.Store); err != nil || !slices.ContainsFunc(record.Links, setupLink.open) {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, useTimeout)
	defer cancel()
	return s.Update(ctx, func(tx *store.Tx) error {
		if required, err := s.setupRequired(tx); required || err != nil {
			return err
		}
		record, err := readSetup(tx)
		if err != nil {
			return err
		}
		record.end(model.CodeSetupLinkExpired)
		return SetupLinks.Put(tx, record)
	})
}
