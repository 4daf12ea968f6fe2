package preconditions

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// KeyRetention is how long a repeated request is recognized, at least.
const KeyRetention = 24 * time.Hour

// Key is an idempotency key, with the request that has it.
type Key struct {
	Text, User string
	// Request is the method, the URL and the body. It may have secrets.
	Request string
	// AnswersTask is false if the answer is something that the store does not keep, such as a token.
	AnswersTask bool
	// Time is in milliseconds since the Unix epoch.
	Time int64
}

// Receipt records that the request with a key has taken effect.
type Receipt struct {
	// ID and Request are digests.
	ID      string `json:"id"`
	Request string `json:"request"`
	TaskID  string `json:"taskId,omitempty"`
	Time    int64  `json:"time"`
}

// Receipts has one object for each user and key.
var Receipts = store.NewCollection("receipts", store.Schema[Receipt]{
	ID: func(r *Receipt) string { return r.ID },
})

// Expired returns the ids of the receipts that are older than KeyRetention.
func Expired(all []*Receipt, now int64) (ids []string) {
	for _, r := range all {
		if r.Time < now-KeyRetention.Milliseconds() {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// digest depends on the key, which is not stored, so a receipt does not help to guess a password in the request.
func (k *Key) digest(text string) string {
	mac := hmac.New(sha256.New, []byte(k.Text))
	_, _ = mac.Write([]byte(text)) // a hash cannot fail
	return hex.EncodeToString(mac.Sum(nil))
}

// record adds the receipt to a transaction, unless the operation's task is still to come.
func (k *Key) record(tx *store.Tx, newTasks []string) (recorded bool, _ error) {
	receipt := &Receipt{ID: k.digest(k.User), Request: k.digest(k.Request), Time: k.Time}
	if k.AnswersTask {
		if len(newTasks) == 0 {
			return false, nil
		}
		receipt.TaskID = newTasks[0]
	}
	err := Receipts.Create(tx, receipt)
	if errors.Is(err, store.ErrExists) {
		return false, alreadyDone()
	}
	return true, err
}

// result returns the task that the key stands for, or nil if the key is unused.
func (k *Key) result(from store.Reader) (*model.Task, error) {
	receipt, err := Receipts.Get(from, k.digest(k.User))
	if err != nil {
		return nil, store.IgnoreNotFound(err)
	}
	if receipt.Request != k.digest(k.Request) {
		return nil, model.Errorf(model.CodeIdempotencyKeyReused, "you have used this idempotency key for a different request").
			WithAction("choose a new key for each change, and repeat a key only with the same URL and body")
	}
	task, err := store.Tasks.Get(from, receipt.TaskID)
	if errors.Is(err, store.ErrNotFound) {
		return nil, alreadyDone()
	}
	return task, err
}

func alreadyDone() error {
	return model.Errorf(model.CodeAlreadyDone, "the request with this idempotency key has taken effect, and the server does not have its answer").
		WithAction("if you have lost a token or a password, delete it, and create another with a new key")
}
