package simulation

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	clusterName = "db"
	// moveTime passes with each move, so that no two things happen at the same time.
	moveTime = 2 * time.Millisecond
	// maxRounds ends the work at one instant if something keeps changing.
	maxRounds = 150
)

// skipped are the reconcilers that have no effect on a cluster's nodes, or that need a real etcd.
var skipped = []string{
	"replica", "seal", "refresh-tokens", "drift", "failed-task", "webhook", "webhook-delivery", "webhook-announcement",
	"bucket", "discarded folder", "warm-pool", "image", "add-on-addresses", "endpoints",
}

// world is one run: an installation with one cluster, and the truth about that cluster's nodes.
type world struct {
	in      *installation
	profile profile
	store   *store.Store
	fleet   *sim.Fleet
	dir     string
	now     time.Time
	random  *rand.Rand

	*control.Controller
	manual *reconcile.Manual

	clusterID string
	nodes     []*node
	software
	faults
	ledger
	jobs
	moves int

	app   application
	hasVM bool
	contents
}

func newWorld(in *installation, p profile, dir string) *world {
	w := &world{in: in, profile: p, store: in.state.Fork(), fleet: sim.New(), dir: dir}
	w.now, w.random = in.start, rand.New(rand.NewPCG(1, 1))
	w.saved, w.held = map[string]*write{}, map[string]bool{}
	w.data, w.contents = map[string]*write{}, newContents()
	w.app = application{w: w, savedObjects: map[string]objects{}}
	w.fleet.Hook = w.onHostCall
	for _, name := range hosts {
		w.fleet.AddHost(name, sim.DefaultFacts(512, 64*controltest.GiB, 100<<40))
	}

	w.startServer()
	return w
}

// startServer replaces the controller with one that knows only what is stored.
func (w *world) startServer() {
	w.close()

	cfg := w.in.Config("a")
	cfg.Store, cfg.Library, cfg.Connectors = w.store, w.in.library, hypervisor.Connectors{"sim": w.fleet}
	cfg.Clock = func() time.Time { return w.now }
	cfg.BackupDir, cfg.ChangesDir = w.dir+"/backups", w.dir+"/changes"
	cfg.ContentsDir, cfg.Restic = w.dir+"/contents", []string{"imitated"}

	w.Controller = control.New(cfg)
	w.Ledger.Seed = w.random.Uint64
	w.manual = w.Replicas.NewManual(nil)
	check(w.Ledger.Refresh())

	w.Repositories.Gateway.Imitation = w.runRestic
	for _, noun := range w.manual.Nouns() {
		if backups, ok := noun.(*databackups.Reconciler); ok {
			backups.Nodes.Call = w.callNode // the restores share it
		}
	}
}

func (w *world) close() {
	endJobs(w)
	if w.Controller != nil {
		w.Sessions.Close()
	}
}

// cluster returns the stored cluster, or nil once it is deleted.
func (w *world) cluster() *model.Cluster {
	cl, _ := store.Clusters.Get(w.store, w.clusterID)
	return cl
}

// move does one thing that is no fault, and checks the rules.
func (w *world) move(do func()) {
	before, revision := w.quorum(), w.store.Revision()
	w.moves++
	w.now = w.now.Add(moveTime)

	do()

	if w.store.Revision() != revision {
		checkContents(w)
	}
	w.followVMs()
	w.elect()
	checkMove(w, before)
}

// round returns everything that could happen next: one pass of each reconciler on each object, and the work of each node.
func (w *world) round() (moves []func()) {
	for _, noun := range w.manual.Nouns() {
		if slices.Contains(skipped, noun.Name()) {
			continue
		}
		if slices.Contains(blocking, noun.Name()) {
			moves = append(moves, passesOf(w, noun, must(noun.IDs()))...)
			continue
		}
		for _, id := range slices.Compact(must(noun.IDs())) {
			moves = append(moves, func() { w.reconcile(noun, id) })
		}
	}

	for _, n := range w.nodes {
		if n.boot != 0 {
			moves = append(moves, n.work, n.observe)
		}
	}

	if w.app.claims > 0 {
		moves = append(moves, w.app.work)
	}
	if w.hasVM {
		moves = append(moves, func() { writeInVM(w) })
	}
	return append(moves, w.write)
}

// reconcile ignores errors, because the next round retries.
func (w *world) reconcile(noun reconcile.Noun, id string) {
	if _, exists := noun.Place(id); !exists {
		return
	}

	ctx, before := context.Background(), w.store.Revision()
	if w.dying {
		ctx = untilWrite{ctx, w.store, before}
	}
	_, _ = noun.Reconcile(ctx, w.manual.Writer(), id)
	w.afterPass(before)
}

// afterPass kills a dying server if the pass has written.
func (w *world) afterPass(before store.Revision) {
	if w.store.Revision() == before {
		return
	}
	check(w.Ledger.Refresh())
	if w.dying {
		w.dying = false
		w.startServer()
	}
}

// untilWrite is a context that ends with the next commit.
type untilWrite struct {
	context.Context
	store    *store.Store
	revision store.Revision
}

func (c untilWrite) Err() error {
	if c.store.Revision() != c.revision {
		return context.Canceled
	}
	return nil
}

// work makes some moves in a random order. It takes almost no time.
func (w *world) work(count int, seed uint64) {
	order := rand.New(rand.NewPCG(seed, 0))
	for count > 0 {
		moves := w.round()
		order.Shuffle(len(moves), func(i, j int) { moves[i], moves[j] = moves[j], moves[i] })
		moves = moves[:min(count, len(moves))]

		for _, do := range moves {
			w.move(do)
		}
		count -= len(moves)
	}
}

// playRound makes each move once, and reports whether anything has changed.
func (w *world) playRound() bool {
	revision, events := w.store.Revision(), w.events
	for _, do := range w.round() {
		w.move(do)
	}
	return w.store.Revision() != revision || w.events != events
}

// rest plays rounds until only time can change anything.
func (w *world) rest() {
	for range maxRounds {
		if !w.playRound() {
			return
		}
	}
}

// wait lets time pass, until done holds if that is not nil. Its strides grow, so that a year takes few more than an hour.
func (w *world) wait(limit time.Duration, done func(*world) bool) {
	w.rest()
	for waited := time.Duration(0); waited < limit && (done == nil || !done(w)); {
		stride := min(limit-waited, max(5*time.Second, waited/3))
		waited += stride
		w.now = w.now.Add(stride)
		w.noteDelay(stride)

		for _, n := range w.nodes {
			n.heartbeat()
		}
		w.rest()
	}
}
