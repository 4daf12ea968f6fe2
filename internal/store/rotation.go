package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/internal/base/retry"
)

// How the sealing key is rotated: the operator puts a new key in the first line of every
// server's key file, in any order. Each server announces its keys in etcd, under a lease. When
// all servers have the new key, one of them encrypts the check value with it. Every commit
// requires the check value to be unchanged, so from that revision on all servers use the new
// key. Old values are then re-encrypted in batches. When none is left, only old backups still
// need the old key.

const (
	// keyPoll is how often a server checks whether the Sealer's keys have changed.
	keyPoll = 5 * time.Second
	// resealBatch is the number of values re-encrypted in one transaction. Each takes a
	// condition and a write, and an external etcd may allow only 128 operations.
	resealBatch = 32
)

// Rotation is the progress of a key rotation.
type Rotation struct {
	// InUse is the key that encrypts new values. Wanted is the first key of this server,
	// which is going to replace it.
	InUse, Wanted KeyID
	// Keys are the keys of this server.
	Keys []KeyID
	// Pending are the servers that do not have Wanted yet. The rotation waits for them.
	Pending []string
	// Sealed is the number of values encrypted with each key.
	Sealed map[KeyID]int
}

// Rotation returns the progress of a key rotation. It refreshes the Sealer's keys and reads
// all values.
func (s *Store) Rotation(ctx context.Context) (Rotation, error) {
	r, err := s.keys.status(ctx)
	if err != nil {
		return r, err
	}
	contents, err := s.Contents(ctx)
	r.Sealed = contents.Sealed
	return r, err
}

// Rotate continues a key rotation, if there is one: it switches to the new key once all
// servers have it, and re-encrypts up to limit values. more reports whether there are values
// left. A rotation can be interrupted at any time and continued by any server, but only the
// owner of this task should call Rotate.
func (f *Fenced) Rotate(ctx context.Context, limit int) (more bool, err error) {
	return f.keys.rotate(ctx, f.ownership, limit)
}

// keyManager verifies, refreshes and rotates the sealing keys.
type keyManager struct {
	log       *slog.Logger
	life      *lifecycle
	etcd      *backend
	sealer    Sealer
	cache     *cache
	reflector *reflector
	announcer *announcer

	// mu serializes calls of rotate and guards the progress of re-encryption.
	mu    sync.Mutex
	since int64  // revision of the check value that the progress refers to
	next  string // first key that has not been processed
	done  bool   // all values are encrypted with the key in use
}

// verify decrypts the check value. In a new store it asks the Sealer to create its
// first key, and writes the check value. It fails while the store is being restored.
func (k *keyManager) verify(ctx context.Context) error {
	key, marker := k.etcd.prefix+sealKey, k.etcd.prefix+markerKey
	reads := []clientv3.Op{clientv3.OpGet(key), clientv3.OpGet(marker)}
	check, restoring, _, err := k.etcd.readBoth(ctx, key, marker)
	if err != nil {
		return fmt.Errorf("store: etcd does not answer: %w", err)
	}
	if len(check)+len(restoring) == 0 {
		if err := k.sealer.Init(); err != nil {
			return err
		}
		value, err := sealCheck(k.sealer)
		if err != nil {
			return err
		}
		resp, err := k.etcd.client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key), "=", 0), clientv3.Compare(clientv3.ModRevision(marker), "=", 0)).
			Then(clientv3.OpPut(key, string(value))).Else(reads...).Commit()
		if err != nil {
			return fmt.Errorf("store: etcd does not answer: %w", err)
		}
		if resp.Succeeded {
			return nil
		}
		// Another replica or a restore was faster.
		check, restoring = resp.Responses[0].GetResponseRange().Kvs, resp.Responses[1].GetResponseRange().Kvs
	}
	if len(restoring) > 0 {
		return fmt.Errorf("%w: wait until it completes, or run it again if it was interrupted", ErrRestoring)
	}
	if err := checkSealed(k.sealer, check[0].Value); err != nil {
		return fmt.Errorf("store: %s: %w", key, err)
	}
	return nil
}

// run refreshes the Sealer's keys and keeps the announcement up to date until the store
// ends.
func (k *keyManager) run() {
	defer k.announcer.end()
	tick := time.NewTicker(keyPoll)
	defer tick.Stop()
	for {
		select {
		case <-k.life.ctx.Done():
			return
		case <-k.life.closing:
			return
		case <-k.announcer.ended():
			if err := k.announcer.renew(k.life.ctx); err != nil && k.life.ctx.Err() == nil {
				k.log.Warn("cannot announce this server's sealing keys; retrying", "error", err)
				retry.Pause(k.life.ctx, retry.Delay(0, time.Second, time.Second))
			}
		case <-tick.C:
			k.refresh()
		}
	}
}

// refresh reads the keys again and announces them if they have changed.
func (k *keyManager) refresh() {
	if err := k.sealer.Refresh(); err != nil {
		k.log.Error("cannot read the sealing keys again; the previous ones remain in use", "error", err)
		return
	}
	if id := k.cache.sealing().id; !slices.Contains(k.sealer.Keys(), id) {
		k.log.Error("the sealing key in use was removed from the key file; put it back, or no server will be able to start", "key", id)
	}
	if err := k.announcer.update(k.life.ctx); err != nil && k.life.ctx.Err() == nil {
		k.log.Warn("cannot announce this server's sealing keys; retrying", "error", err)
	}
}

// status returns the progress of a rotation, without counting the values.
func (k *keyManager) status(ctx context.Context) (Rotation, error) {
	if err := errors.Join(k.sealer.Refresh(), k.announcer.update(ctx)); err != nil {
		return Rotation{}, err
	}
	wanted, _, err := k.sealer.Sealing()
	if err != nil {
		return Rotation{}, err
	}
	r := Rotation{InUse: k.cache.sealing().id, Wanted: wanted, Keys: k.sealer.Keys()}
	r.Pending, _, err = k.announcer.serversWithout(ctx, wanted)
	return r, err
}

// rotate implements Fenced.Rotate.
func (k *keyManager) rotate(ctx context.Context, fence *Ownership, limit int) (more bool, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := errors.Join(k.sealer.Refresh(), k.announcer.update(ctx)); err != nil {
		return false, err
	}
	if err := k.useWanted(ctx, fence); err != nil {
		return false, err
	}
	seals := k.cache.sealing()
	from := k.etcd.prefix + "o/"
	if k.since != seals.rev {
		k.since, k.next, k.done = seals.rev, from, false
	}
	if k.done {
		return false, nil
	}
	var stale []*mvccpb.KeyValue
	_, err = k.etcd.scan(ctx, 0, k.next, clientv3.GetPrefixRangeEnd(from), func(kv *mvccpb.KeyValue) error {
		if len(stale) == limit {
			return errLimitReached
		}
		k.next = string(kv.Key) + "\x00"
		if id, err := sealedWith(kv.Value); err != nil || id != seals.id {
			stale = append(stale, kv)
		}
		return nil
	})
	if err != nil && !errors.Is(err, errLimitReached) {
		return false, err
	}
	ended := err == nil
	for batch := range slices.Chunk(stale, resealBatch) {
		if err := k.reseal(ctx, fence, seals, batch); err != nil {
			k.since = 0 // start again; finished values are skipped
			return false, err
		}
	}
	k.done = ended
	return !ended, nil
}

var errLimitReached = errors.New("limit reached")

// useWanted switches to the Sealer's first key, if it is not in use yet and all servers have it.
func (k *keyManager) useWanted(ctx context.Context, fence *Ownership) error {
	wanted, _, err := k.sealer.Sealing()
	seals := k.cache.sealing()
	if err != nil || wanted == seals.id {
		return err
	}
	missing, rev, err := k.announcer.serversWithout(ctx, wanted)
	if err != nil {
		return err
	}
	if len(missing) > 0 {
		k.log.Warn("cannot use the new sealing key yet: some servers do not have it", "key", wanted, "servers", missing)
		return nil
	}
	value, err := sealCheck(k.sealer)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	resp, err := k.etcd.client.Txn(ctx).If(fence.condition(), seals.condition(k.etcd.prefix),
		// No server has joined or changed its keys since they were read.
		clientv3.Compare(clientv3.ModRevision(k.etcd.prefix+presenceKeys).WithPrefix(), "<", rev+1)).
		Then(clientv3.OpPut(k.etcd.prefix+sealKey, string(value))).Commit()
	if err != nil {
		return k.life.outage(fmt.Errorf("store: etcd does not answer: %w", err))
	}
	if !resp.Succeeded {
		return nil // the next call tries again
	}
	k.log.Info("switched to a new sealing key", "key", wanted, "before", seals.id)
	return k.reflector.waitFor(ctx, Revision(resp.Header.Revision))
}

// reseal re-encrypts values with the key in use. It skips a value that has changed since it
// was read, as the change was already encrypted with that key.
func (k *keyManager) reseal(ctx context.Context, fence *Ownership, seals inUse, batch []*mvccpb.KeyValue) error {
	conditions := []clientv3.Cmp{fence.condition(), seals.condition(k.etcd.prefix)}
	var writes []clientv3.Op
	for _, kv := range batch {
		key := strings.TrimPrefix(string(kv.Key), k.etcd.prefix)
		version, plain, err := unseal(k.sealer, key, kv.Value)
		if err != nil {
			return fmt.Errorf("store: %s: %w", key, err)
		}
		value, err := seal(sealerOf{k.sealer, seals.id}, key, version, plain)
		if err != nil {
			return err
		}
		conditions = append(conditions, clientv3.Compare(clientv3.ModRevision(string(kv.Key)), "=", kv.ModRevision))
		writes = append(writes, clientv3.OpPut(string(kv.Key), string(value), clientv3.WithLease(clientv3.LeaseID(kv.Lease))))
	}
	reqCtx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	resp, err := k.etcd.client.Txn(reqCtx).If(conditions...).Then(writes...).
		Else(clientv3.OpGet(fence.key), clientv3.OpGet(k.etcd.prefix+sealKey)).Commit()
	if exceedsLimit(err) && len(batch) > 1 {
		return k.resealEach(ctx, fence, seals, batch)
	}
	if err != nil {
		return k.life.outage(fmt.Errorf("store: etcd does not answer: %w", err))
	}
	if resp.Succeeded {
		return nil
	}
	owner, check := resp.Responses[0].GetResponseRange().Kvs, resp.Responses[1].GetResponseRange().Kvs
	switch {
	case len(owner) == 0 || owner[0].CreateRevision != fence.rev:
		return ErrFenced
	case len(check) == 0 || check[0].ModRevision != seals.rev:
		return errSealChanged
	case len(batch) == 1:
		return nil
	}
	return k.resealEach(ctx, fence, seals, batch)
}

func (k *keyManager) resealEach(ctx context.Context, fence *Ownership, seals inUse, batch []*mvccpb.KeyValue) error {
	for i := range batch {
		if err := k.reseal(ctx, fence, seals, batch[i:i+1]); err != nil {
			return err
		}
	}
	return nil
}

var errSealChanged = errors.New("store: the sealing key has changed in the meantime")
