package store

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	presenceKeys = "l/seal-keys/"
	presenceTTL  = 15 * time.Second
)

// announcer tells the other servers, through etcd, which keys and which release this server
// has. A store with an embedded etcd has only one server, so it announces nothing.
type announcer struct {
	life    *lifecycle
	etcd    *backend
	sealer  Sealer
	name    string
	release string

	mu        sync.Mutex
	session   *concurrency.Session // nil with an embedded etcd
	published []KeyID              // the keys announced last
}

// keyList is the stored form of an announcement.
type keyList struct {
	Server string   `json:"server"`
	Keys   []string `json:"keys"`
	// Release is empty in the announcements of v0.3.0 and v0.4.0.
	Release string `json:"release"`
}

// announced decodes an announcement. An invalid one has neither keys nor a release.
func announced(value []byte) keyList {
	var list keyList
	if err := json.Unmarshal(value, &list); err != nil {
		return keyList{Server: list.Server}
	}
	return list
}

// begin announces this server, in place of what an earlier attempt has left.
func (a *announcer) begin(ctx context.Context) error {
	if !a.etcd.shared() {
		return nil
	}
	a.end()
	host, _ := os.Hostname() // for display only
	a.name = fmt.Sprintf("%s:%d", host, os.Getpid())
	return a.renew(ctx)
}

// renew creates a new lease and announces the keys under it.
func (a *announcer) renew(ctx context.Context) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	grant, err := a.etcd.client.Grant(ctx, int64(presenceTTL/time.Second))
	if err != nil {
		return fmt.Errorf("store: etcd does not answer: %w", err)
	}
	if a.session, err = concurrency.NewSession(a.etcd.client, concurrency.WithLease(grant.ID), concurrency.WithContext(a.life.ctx)); err != nil {
		return fmt.Errorf("store: etcd does not answer: %w", err)
	}
	a.published = nil
	return a.publish(ctx)
}

// update announces the keys if they have changed.
func (a *announcer) update(ctx context.Context) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.session == nil || slices.Equal(a.sealer.Keys(), a.published) {
		return nil
	}
	return a.publish(ctx)
}

// ended returns a channel that is closed when the lease has ended.
func (a *announcer) ended() <-chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.session == nil {
		return nil
	}
	return a.session.Done()
}

// lease returns the lease of the last announcement, or 0 if there was none.
func (a *announcer) lease() clientv3.LeaseID {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.session == nil {
		return 0
	}
	return a.session.Lease()
}

// publish writes the announcement. The caller must hold mu.
func (a *announcer) publish(ctx context.Context) error {
	keys := a.sealer.Keys()
	list := keyList{Server: a.name, Release: a.release}
	for _, id := range keys {
		list.Keys = append(list.Keys, id.String())
	}
	value, err := json.Marshal(list)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	key := a.etcd.prefix + presenceKeys + strconv.FormatInt(int64(a.session.Lease()), 16)
	if _, err := a.etcd.client.Put(ctx, key, string(value), clientv3.WithLease(a.session.Lease())); err != nil {
		return fmt.Errorf("store: etcd does not answer: %w", err)
	}
	a.published = keys
	return nil
}

// end withdraws the announcement, so that nobody waits for this server.
func (a *announcer) end() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.session == nil {
		return
	}
	a.session.Orphan()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	// If etcd does not answer, the lease expires.
	_, _ = a.session.Client().Revoke(ctx, a.session.Lease())
}

// serversWithout returns the servers that do not have a key, and the revision at which this was read.
func (a *announcer) serversWithout(ctx context.Context, id KeyID) (servers []string, rev int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	resp, err := a.etcd.client.Get(ctx, a.etcd.prefix+presenceKeys, clientv3.WithPrefix())
	if err != nil {
		return nil, 0, a.life.outage(fmt.Errorf("store: etcd does not answer: %w", err))
	}
	for _, kv := range resp.Kvs {
		if list := announced(kv.Value); !slices.Contains(list.Keys, id.String()) {
			servers = append(servers, list.Server)
		}
	}
	slices.Sort(servers)
	return servers, resp.Header.Revision, nil
}
