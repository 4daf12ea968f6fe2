package accounts

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/crypto/argon2"

	"github.com/pleiad/pleiad/internal/base/throttle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// The Argon2id parameters are those that OWASP recommends.
const (
	passes      = 2
	memoryKiB   = 19 << 10
	minPassword = 12 // characters
)

// hasher computes password hashes. Its capacity limits how many it computes at once, and so
// the memory and CPU that strangers can occupy.
type hasher chan struct{}

func validatePassword(password string) error {
	if utf8.RuneCountInString(password) < minPassword {
		return model.Errorf(model.CodeInvalidEntity, "the password must have at least %d characters", minPassword)
	}
	if strings.ContainsAny(password, "\r\n") {
		return model.Errorf(model.CodeInvalidEntity, "the password has more than one line, so nobody could type it").
			WithAction("remove all but the line with the password from its file")
	}
	return nil
}

// unmatchable returns a hash with a new salt that matches no password.
func unmatchable() model.PasswordHash {
	return model.PasswordHash{Salt: []byte(rand.Text()), Passes: passes, MemoryKiB: memoryKiB}
}

func (h hasher) hash(ctx context.Context, password string) (p model.PasswordHash, err error) {
	if err := validatePassword(password); err != nil {
		return p, err
	}
	p = unmatchable()
	p.Key, err = h.derive(ctx, password, p)
	return p, err
}

func (h hasher) derive(ctx context.Context, password string, p model.PasswordHash) ([]byte, error) {
	select {
	case h <- struct{}{}:
		defer func() { <-h }()
		return argon2.IDKey([]byte(password), p.Salt, uint32(p.Passes), uint32(p.MemoryKiB), 1, 32), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// wrongPassword refuses a login. Its advice depends on the installation, and never on the user.
func (a *Authenticator) wrongPassword() error {
	providers := a.providers.Current()
	if users, err := store.Users.Count(a.Store, store.Query{}); err == nil && users == 0 && len(providers.List()) == 0 {
		return model.Errorf(model.CodeLoginFailed, "this server has no users yet").
			WithAction("open the setup link that the server printed when it started, or run 'sudo pleiad setup' on its machine")
	}
	e := model.Errorf(model.CodeLoginFailed, "the user name or the password is wrong")
	if len(providers.LDAP) > 0 {
		return e.WithAction(`try again; users of a directory log in as NAME@PROVIDER or PROVIDER\NAME, where PROVIDER is %s`,
			strings.Join(slices.Sorted(maps.Keys(providers.LDAP)), " or "))
	}
	return e.WithAction("try again, or ask an administrator for a new password")
}

// guess runs a password check unless there were too many. A single address reaches its own
// limit long before the account's, so it cannot lock the user out.
func (a *Authenticator) guess(name, source string, check func() error) error {
	key := source + " " + name
	wait := a.guessesBySource.Take(key, 1, a.Clock())
	if wait == 0 {
		wait = a.guesses.Take(name, 1, a.Clock())
	}
	if err := throttle.Refusal("attempts to log in as this user", wait); err != nil {
		return err
	}
	err := check()
	if err == nil {
		a.guessesBySource.Reset(key)
	}
	return err
}

// checkPassword returns the local user with a name and password. Unknown and disabled users
// take the same time and get the same error as a wrong password.
func (a *Authenticator) checkPassword(ctx context.Context, name, password, source string) (*model.User, error) {
	u, err := store.Users.Find(a.Store, "name", store.Key(name))
	if err != nil || u.Disabled {
		u = &model.User{Password: unmatchable()}
	}
	return u, a.guess(name, source, func() error {
		key, err := a.hasher.derive(ctx, password, u.Password)
		if err == nil && subtle.ConstantTimeCompare(key, u.Password.Key) != 1 {
			return a.wrongPassword()
		}
		return err
	})
}
