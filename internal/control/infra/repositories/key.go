package repositories

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// The installation has one key, which never changes. An operator who has saved it once can therefore open all later repositories too.

const keyID = "installation"

type storedKey struct {
	ID string `json:"id"`
	model.DataKey
}

var keys = store.NewCollection("data-keys", store.Schema[storedKey]{ID: func(k *storedKey) string { return k.ID }})

// Service gives the key to administrators, and the files to nodes.
type Service struct {
	*Registry
	tasks.Writer
}

// Key returns the installation's key.
func (s *Service) Key(ctx context.Context) (model.DataKey, error) { return s.key(ctx, s.Writer) }

// ServeHTTP serves the sessions of nodes.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.Gateway.ServeHTTP(w, r) }

// key creates the key when it is first needed.
func (g *Registry) key(ctx context.Context, w tasks.Writer) (key model.DataKey, _ error) {
	if stored, err := keys.Get(g.Store, keyID); err == nil {
		return stored.DataKey, nil
	}

	err := w.Update(ctx, func(tx *store.Tx) error {
		stored, err := keys.Get(tx, keyID)
		if errors.Is(err, store.ErrNotFound) {
			key.Key = rand.Text() + rand.Text()
			return keys.Put(tx, &storedKey{keyID, key})
		}

		if err == nil {
			key = stored.DataKey
		}
		return err
	})
	return key, err
}

// Password returns that of a repository. It tells nothing about the others.
func Password(key model.DataKey, repositoryID string) string {
	mac := hmac.New(sha256.New, []byte(key.Key))
	mac.Write([]byte(repositoryID))
	return hex.EncodeToString(mac.Sum(nil))
}
