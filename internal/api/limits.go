package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"net/netip"
	"time"

	"github.com/pleiad/pleiad/internal/base/throttle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// limits keep one caller from using up a replica's memory, CPU or store. docs/reference/limits.md lists them.
type limits struct {
	now func() time.Time

	reads, changes, logins, manual, nodeKiB, beats throttle.Rate
	open, openOfNode, consoles                     throttle.Slots
	plans                                          throttle.Queues
}

func newLimits() *limits {
	return &limits{
		now:        time.Now,
		reads:      throttle.Rate{Burst: 1000, Interval: 10 * time.Millisecond},
		changes:    throttle.Rate{Burst: 200, Interval: time.Second},
		logins:     throttle.Rate{Burst: 100, Interval: 200 * time.Millisecond},
		manual:     throttle.Rate{Burst: 300, Interval: 200 * time.Millisecond},
		nodeKiB:    throttle.Rate{Burst: 10 << 10, Interval: 4 * time.Millisecond},
		beats:      throttle.Rate{Burst: 100, Interval: 100 * time.Millisecond},
		open:       throttle.Slots{Max: 64},
		consoles:   throttle.Slots{Max: 8},
		openOfNode: throttle.Slots{Max: 8},
	}
}

func (l *limits) admitUser(n *note, change bool) error {
	rate := &l.reads
	if change {
		rate = &l.changes
	}
	return l.admit(n, "user "+policy.Party(n.caller), &l.open, rate, 1)
}

// admitConsole takes one of a user's slots for the requests that keep a VM busy.
func (l *limits) admitConsole(n *note) (release func(), _ error) {
	party := policy.Party(n.caller)
	if !l.consoles.Acquire(party) {
		return nil, model.Errorf(model.CodeTooManyRequests, "you already have the maximum of %d open consoles, shells and logs", l.consoles.Max).WithAction("close one")
	}
	return func() { l.consoles.Release(party) }, nil
}

// longestQueueing leaves a plan most of its request's time.
const longestQueueing = 10 * time.Second

// awaitPlanning waits until no other plan of the user is being made.
func (l *limits) awaitPlanning(ctx context.Context, n *note) (leave func(), _ error) {
	party := "user " + policy.Party(n.caller)
	queueing, cancel := context.WithTimeout(ctx, longestQueueing)
	defer cancel()

	leave, err := l.plans.Enter(queueing, party)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), throttle.Refusal("plans at once from "+party, time.Second))
	}
	return leave, nil
}

func (l *limits) admitLogin(n *note) error {
	return l.admit(n, "address "+n.network(), &l.open, &l.logins, 1)
}

func (l *limits) admitReader(n *note) error {
	return l.admit(n, "readers of the manual at "+n.network(), &l.open, &l.manual, 1)
}

// failRegistration counts a refused registration, and returns the error to answer with. Only
// failures count, because thousands of nodes can register from one address at once.
func (l *limits) failRegistration(n *note, cause error) error {
	key := "failed registrations from address " + n.network()
	return cmp.Or(throttle.Refusal(key, l.logins.Take(key, 1, l.now())), cause)
}

// admitNode charges a node for a body before it is read. Each route has its own allowance,
// so that large reports cannot suppress heartbeats.
func (l *limits) admitNode(n *note, length int64) error {
	if length < 0 || length > n.route.maxBody {
		length = n.route.maxBody
	}
	const leastKiB = 8
	return l.admit(n, n.caller+" to "+n.route.pattern, &l.openOfNode, &l.nodeKiB, max(length>>10, leastKiB))
}

func (l *limits) admit(n *note, key string, open *throttle.Slots, rate *throttle.Rate, cost int64) error {
	slot := key
	if n.route.stream { // streams last long, and must not keep their user from revoking a token
		slot = "streams of " + key
	}
	if !open.Acquire(slot) {
		return throttle.Refusal("concurrent requests from "+key, time.Second)
	}
	n.release = func() {
		open.Release(slot)
		rate.Charge(key, int64(n.scanned/scanSize), l.now())
	}
	return throttle.Refusal("requests from "+key, rate.Take(key, cost, l.now()))
}

// network returns the caller's IPv4 address or IPv6 /64, all of which one machine can use.
func (n *note) network() string {
	if n.source.Is6() {
		return netip.PrefixFrom(n.source, 64).Masked().String()
	}
	return n.source.String()
}

// maxTokens limits the names, values and brackets in a body. Decoding "{}," takes forty times
// its size, so a limit on bytes alone would not protect the server's memory.
const maxTokens = 50_000

// checkComplexity refuses a JSON document with too many tokens.
func checkComplexity(body []byte) error {
	if len(body) <= maxTokens {
		return nil
	}
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber() // a number that is out of range must not end the count
	for range maxTokens {
		if _, err := d.Token(); err != nil { // the end, or an error that the caller will find
			return nil
		}
	}
	return model.Errorf(model.CodeRequestTooLarge, "the body has more than %d JSON tokens", maxTokens)
}
