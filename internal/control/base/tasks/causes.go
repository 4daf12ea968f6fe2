package tasks

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// MaxCauses is how many causes the store keeps. The log has the older ones.
	MaxCauses = 1000
	// maxCauseLength is in bytes.
	maxCauseLength = 1000
	// repeatCauseAfter is how often a cause that persists is logged and stored again.
	repeatCauseAfter = 10 * time.Minute
	saveTimeout      = 10 * time.Second
)

// cause is the text of an internal error. Its id is the reference.
type cause struct {
	ID   string `json:"id"`
	Text string `json:"text"`
	Time int64  `json:"time"`
}

// StoredCauses lets every replica explain an error that another one has met.
var StoredCauses = store.NewCollection("causes", store.Schema[cause]{
	ID: func(c *cause) string { return c.ID },
})

// Causes keeps the texts of internal errors apart from tasks and conditions, which tenants read.
// Those get a reference instead, which the API resolves for administrators.
type Causes struct {
	store *store.Store
	clock func() time.Time
	log   *slog.Logger
	// salt keeps tenants from testing guesses against a reference.
	salt []byte
	wake chan struct{}

	mu      sync.Mutex
	unsaved map[string]*cause
}

// NewCauses returns the causes of an installation.
func NewCauses(s *store.Store, clock func() time.Time, log *slog.Logger, installation string) *Causes {
	return &Causes{store: s, clock: clock, log: log, salt: []byte(installation), wake: make(chan struct{}, 1), unsaved: map[string]*cause{}}
}

// Explainer is the part of Causes that reconcilers get, who must not reach the store through it.
type Explainer interface {
	Explain(err error) *model.Error
}

// Explain is model.AsError for an error that users will see. It does not wait for the store, so
// it also works inside a transaction.
func (b Base) Explain(err error) *model.Error {
	if b.Causes == nil {
		return model.AsError(err)
	}
	return b.Causes.Explain(err)
}

// Explain returns the model.Error in err, or else records err and returns an InternalError with
// its reference. The same cause gets the same reference, so a retry changes no stored message.
func (c *Causes) Explain(err error) *model.Error {
	if _, ok := errors.AsType[*model.Error](err); ok || err == nil {
		return model.AsError(err)
	}
	if errors.Is(err, context.Canceled) { // the work was called off, and nothing has failed
		return model.AsError(err)
	}
	text := model.ClipBytes(c.withoutSecrets(err.Error()), maxCauseLength)
	mac := hmac.New(sha256.New, c.salt)
	_, _ = mac.Write([]byte(text)) // a hash cannot fail
	reference, now := hex.EncodeToString(mac.Sum(nil))[:model.ReferenceLength], c.clock().UnixMilli()
	if known := c.find(reference); known == nil || now-known.Time >= repeatCauseAfter.Milliseconds() {
		c.log.Error("internal error", "reference", reference, "error", text)
		c.queue(&cause{ID: reference, Text: text, Time: now})
	}
	return model.InternalError(reference)
}

// secretPatterns match secrets, and keep their groups around them. Errors should have none, but those of
// libraries can quote a URL or a request.
var secretPatterns = []*regexp.Regexp{
	regexp.MustCompile(`(://)[^/\s]+(@)`),
	regexp.MustCompile(`(?i)(\b(?:bearer|basic) )[\w.~+/=-]{8,}`),
	regexp.MustCompile(`(?i)((?:password|passwd|secret|token|ticket)(?:=|": ?))(?:"(?:[^"\\]|\\.)*"|[^\s&]+)`),
	regexp.MustCompile(`()\b(?:pleiad_|eyJ)[\w.-]{20,}`),
	regexp.MustCompile(`(?s)()-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*-----|$)`),
}

// withoutSecrets removes the passwords of hosts, and whatever looks like a credential.
func (c *Causes) withoutSecrets(text string) string {
	const omitted = "(omitted)"
	secrets, _, _ := store.Secrets.List(c.store, store.Query{}) // a closed store has none to compare
	for _, s := range secrets {
		if password := string(s.Values["password"]); password != "" {
			text = strings.ReplaceAll(text, password, omitted)
		}
	}
	for _, p := range secretPatterns {
		text = p.ReplaceAllString(text, "${1}"+omitted+"${2}")
	}
	return strings.ReplaceAll(text, "\n", "; ")
}

// Cause returns the text behind a reference, or "" if it is unknown.
func (c *Causes) Cause(reference string) string {
	return cmp.Or(c.find(reference), &cause{}).Text
}

func (c *Causes) find(reference string) *cause {
	c.mu.Lock()
	known := c.unsaved[reference]
	c.mu.Unlock()
	if known == nil {
		known, _ = StoredCauses.Get(c.store, reference)
	}
	return known
}

func (c *Causes) queue(added *cause) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.unsaved) < MaxCauses {
		c.unsaved[added.ID] = added
	}
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// Run stores new causes until ctx ends.
func (c *Causes) Run(ctx context.Context) {
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.wake:
		case <-retry:
		}
		if err := c.save(ctx); err != nil && ctx.Err() == nil {
			c.log.Warn("cannot store the causes of internal errors; retrying", "error", err)
			retry = time.After(saveTimeout)
		}
	}
}

// save stores the queued causes, and deletes the oldest beyond MaxCauses.
func (c *Causes) save(ctx context.Context) error {
	c.mu.Lock()
	queued := slices.Collect(maps.Values(c.unsaved))
	c.mu.Unlock()
	if err := c.inBatches(ctx, queued, StoredCauses.Put); err != nil {
		return err
	}
	c.mu.Lock()
	maps.DeleteFunc(c.unsaved, func(_ string, v *cause) bool { return slices.Contains(queued, v) })
	c.mu.Unlock()

	all, _, err := StoredCauses.List(c.store, store.Query{})
	if err != nil || len(all) <= MaxCauses {
		return err
	}
	all = slices.SortedFunc(slices.Values(all), func(a, b *cause) int { return cmp.Compare(b.Time, a.Time) })
	return c.inBatches(ctx, all[MaxCauses:], func(tx *store.Tx, v *cause) error {
		return store.IgnoreNotFound(StoredCauses.Delete(tx, v.ID))
	})
}

func (c *Causes) inBatches(ctx context.Context, all []*cause, write func(*store.Tx, *cause) error) error {
	return InBatches(all, func(batch []*cause) error {
		ctx, cancel := context.WithTimeout(ctx, saveTimeout)
		defer cancel()
		_, err := c.store.Update(ctx, "", func(tx *store.Tx) error {
			for _, v := range batch {
				if err := write(tx, v); err != nil {
					return err
				}
			}
			return nil
		})
		return err
	})
}
