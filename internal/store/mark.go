package store

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/mod/semver"

	"github.com/pleiad/pleiad/internal/base/retry"
)

// oldestPeer is the oldest release that can share a store with this one while both run. Raise it
// if a release cannot work beside its predecessor, as with a new schema version or unique key.
const oldestPeer = "v0.5.0"

// The mark's key ends with the oldest release that may open the store. v0.3.0 and v0.4.0 know no
// mark, so it poses as an availability zone with a newer schema. That is the first collection which
// both of them load, and they refuse such an object with an error that shows its key.
const (
	markKeys   = "o/availability-zones/!needs-pleiad-"
	markSchema = 2
)

// markPoll is how often a server checks whether the last older server has left.
const markPoll = time.Second

// checkMark returns an error if key is the mark of a release after ours.
func checkMark(key, ours string) error {
	if needed, ok := strings.CutPrefix(key, markKeys); ok && semver.Compare(needed, ours) > 0 {
		return fmt.Errorf("%w: it needs pleiad %s or later, and this is %s; install that version, or restore a backup from before the upgrade",
			ErrNewer, needed, ours)
	}
	return nil
}

// releaseGuard keeps servers away from a store that they could damage.
type releaseGuard struct {
	log       *slog.Logger
	life      *lifecycle
	etcd      *backend
	sealer    Sealer
	cache     *cache
	reflector *reflector
	release   string
}

// census is the mark and the running servers at one revision.
type census struct {
	marked string // empty if the store has no mark
	// servers leaves out those that are older than the mark. They cannot write, and are about to stop.
	servers []keyList
	rev     int64
}

// oldest returns the oldest release among the servers and ours.
func (c census) oldest(ours string) string {
	for _, s := range c.servers {
		if semver.Compare(s.Release, ours) < 0 {
			ours = s.Release
		}
	}
	return ours
}

func (g *releaseGuard) count(ctx context.Context) (census, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	marks, servers, rev, err := g.etcd.readBoth(ctx, g.etcd.prefix+markKeys, g.etcd.prefix+presenceKeys, clientv3.WithPrefix())
	if err != nil {
		return census{}, g.life.outage(fmt.Errorf("store: etcd does not answer: %w", err))
	}
	c := census{rev: rev}
	for _, kv := range marks {
		c.marked = strings.TrimPrefix(string(kv.Key), g.etcd.prefix+markKeys)
	}
	for _, kv := range servers {
		// A missing release compares as older than all others.
		if s := announced(kv.Value); semver.Compare(s.Release, c.marked) >= 0 {
			c.servers = append(c.servers, s)
		}
	}
	return c, nil
}

// admit returns an error if this release must not use the store, or not beside the running servers.
func (g *releaseGuard) admit(c census) error {
	if err := checkMark(markKeys+c.marked, g.release); err != nil {
		return err
	}
	var older []string
	for _, s := range c.servers {
		if semver.Compare(s.Release, oldestPeer) < 0 {
			older = append(older, s.Server)
		}
	}
	if len(older) == 0 {
		return nil
	}
	slices.Sort(older)
	return fmt.Errorf("%w: %s cannot run beside servers older than %s, such as %s; stop all of them, then start this one (a server that crashed counts for %v)",
		ErrOlderServers, g.release, oldestPeer, strings.Join(older, ", "), presenceTTL)
}

// check returns an error if this server must not start.
func (g *releaseGuard) check(ctx context.Context) error {
	c, err := g.count(ctx)
	if err != nil {
		return err
	}
	return g.admit(c)
}

// advance raises the mark to the oldest release that runs, and reports whether that is ours.
func (g *releaseGuard) advance(ctx context.Context) (complete bool, err error) {
	for {
		c, err := g.count(ctx)
		if err == nil {
			err = g.admit(c)
		}
		if err != nil {
			return false, err
		}
		oldest := c.oldest(g.release)
		if oldest == c.marked {
			return oldest == g.release, nil
		}
		if err := g.mark(ctx, c, oldest); err != nil {
			return false, err
		}
	}
}

// mark replaces the mark, unless a server has joined or marked the store since the census. It also
// rewrites the check value. Every commit requires that to be unchanged, so an older server that has
// lost its lease cannot write any more, even before it sees the mark.
func (g *releaseGuard) mark(ctx context.Context, c census, release string) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	seals, prefix := g.cache.sealing(), g.etcd.prefix
	sealer := sealerOf{g.sealer, seals.id}
	check, err := sealCheck(sealer)
	if err != nil {
		return err
	}
	value, err := seal(sealer, markKeys+release, markSchema, []byte("{}"))
	if err != nil {
		return err
	}
	writes := []clientv3.Op{clientv3.OpPut(prefix+markKeys+release, string(value)), clientv3.OpPut(prefix+sealKey, string(check))}
	if c.marked != "" {
		writes = append(writes, clientv3.OpDelete(prefix+markKeys+c.marked))
	}
	resp, err := g.etcd.client.Txn(ctx).If(seals.condition(prefix),
		clientv3.Compare(clientv3.ModRevision(prefix+sealKey), "<", c.rev+1),
		clientv3.Compare(clientv3.ModRevision(prefix+presenceKeys).WithPrefix(), "<", c.rev+1)).Then(writes...).Commit()
	if err != nil {
		return g.life.outage(fmt.Errorf("store: etcd does not answer: %w", err))
	}
	if resp.Succeeded {
		g.log.Info("marked the store; servers of older releases can no longer open it", "release", release)
	}
	return g.reflector.waitFor(ctx, Revision(resp.Header.Revision))
}

// run marks the store once the last older server has left.
func (g *releaseGuard) run() {
	g.log.Info("servers of an older release are running; the upgrade is complete when they have stopped")
	for {
		retry.Pause(g.life.ctx, markPoll)
		complete, err := g.advance(g.life.ctx)
		if complete || g.life.ctx.Err() != nil {
			return
		}
		if err != nil {
			g.log.Warn("cannot check the releases of the other servers; retrying", "error", err)
		}
	}
}

// Upgraded reports whether no server of an older release can use the store any more.
func (s *Store) Upgraded(ctx context.Context) (bool, error) {
	if s.fork != nil {
		return s.fork.upgraded(ctx)
	}

	c, err := s.guard.count(ctx)
	return c.marked == s.guard.release, err
}
