package webhook

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
)

const (
	// MaxPending is how many events of one cluster wait for one webhook. The oldest ones make room.
	MaxPending = 50
	// MaxBackoff is the longest wait between two attempts.
	MaxBackoff   = 10 * time.Minute
	firstBackoff = time.Second
)

// Outbox holds what one webhook knows about one cluster, and the events that it has yet to get.
// Times are milliseconds since the Unix epoch.
type Outbox struct {
	ID        string `json:"id"`
	WebhookID string `json:"webhookId"`
	ClusterID string `json:"clusterId"`
	// Announced has the status of each condition whose latest event was not True.
	Announced map[string]string `json:"announced,omitempty"`
	// FailedTask is the latest task whose failure an event has reported.
	FailedTask string `json:"failedTask,omitempty"`
	// Targets are those of the latest event about them.
	Targets []model.EndpointTarget `json:"targets,omitempty"`
	// Sequence is the number of the latest event.
	Sequence int64   `json:"sequence"`
	Pending  []Event `json:"pending,omitempty"`
	Dropped  int     `json:"dropped,omitempty"`

	DeliveredTime int64         `json:"deliveredTime,omitempty"`
	Error         string        `json:"error,omitempty"`
	ErrorTime     int64         `json:"errorTime,omitempty"`
	Backoff       time.Duration `json:"backoff,omitempty"`
	RetryTime     int64         `json:"retryTime,omitempty"`
}

// News is like Changes. If a resumed task has failed and no condition has changed, it repeats one, so
// that the receiver learns the new cause. failedTask is empty unless the cluster has failed.
func (o *Outbox) News(cl *model.Cluster, failedTask string, settling bool) []model.Condition {
	changed := Changes(o.Announced, cl, settling)
	failedAgain := failedTask != "" && o.FailedTask != "" && failedTask != o.FailedTask
	if len(changed) > 0 || !failedAgain {
		return changed
	}
	problems := slices.DeleteFunc(Changes(nil, cl, settling), func(c model.Condition) bool { return health.Rate(c) == health.Note })
	return problems[:min(len(problems), 1)]
}

// Announce queues an event for each changed condition.
func (o *Outbox) Announce(cl Cluster, changed []model.Condition, now int64) {
	if o.Announced == nil {
		o.Announced = map[string]string{}
	}
	for _, c := range changed {
		c.Time = cmp.Or(c.Time, now)
		o.queue(Event{
			Type: TypeCondition, Time: now, Text: textOf(cl, c),
			Cluster: cl, Condition: c, PreviousStatus: cmp.Or(o.Announced[c.Type], health.True), Severity: health.Rate(c),
		})
		if o.Announced[c.Type] = c.Status; c.Status == health.True {
			delete(o.Announced, c.Type)
		}
	}
}

// KnowsTargets reports whether the latest event about the targets of a cluster's endpoint has these.
func (o *Outbox) KnowsTargets(targets []model.EndpointTarget) bool {
	return len(targets) == 0 || slices.Equal(o.Targets, targets)
}

// AnnounceTargets queues an event unless the receiver knows them. It replaces one that is still waiting, because
// a receiver that comes back must not point a load balancer to nodes of the past.
func (o *Outbox) AnnounceTargets(cl Cluster, targets []model.EndpointTarget, now int64) {
	if o.KnowsTargets(targets) {
		return
	}

	o.Targets = targets
	o.Pending = slices.DeleteFunc(o.Pending, func(e Event) bool { return e.Type == TypeTargets })
	o.queue(Event{Type: TypeTargets, Time: now, Text: textOfTargets(cl, targets), Cluster: cl, Targets: targets})
}

func (o *Outbox) queue(e Event) {
	o.Sequence++
	e.ID, e.Sequence = fmt.Sprintf("%s.%d", o.ID, o.Sequence), o.Sequence
	o.Pending = append(o.Pending, e)

	if len(o.Pending) > MaxPending && o.Pending[0].Type == TypeTargets {
		o.Targets = nil // they are announced again
	}
	excess := max(len(o.Pending)-MaxPending, 0)
	o.Pending, o.Dropped = o.Pending[excess:], o.Dropped+excess
}

// Delivered records that the receiver has accepted an event.
func (o *Outbox) Delivered(e Event, now int64) {
	o.Pending = slices.DeleteFunc(o.Pending, func(p Event) bool { return p.Sequence <= e.Sequence })
	o.DeliveredTime, o.Error, o.ErrorTime, o.Backoff, o.RetryTime = now, "", 0, 0, 0
}

// Failed records a failed attempt, and reports whether the outbox has changed. It stops changing
// at the longest backoff, so that an abandoned receiver costs no writes.
func (o *Outbox) Failed(cause string, now int64) bool {
	if o.Backoff == MaxBackoff && o.Error == cause {
		return false
	}
	o.Error, o.ErrorTime = cause, cmp.Or(o.ErrorTime, now)
	o.Backoff = min(max(2*o.Backoff, firstBackoff), MaxBackoff)
	o.RetryTime = now + o.Backoff.Milliseconds()
	return true
}

// Summarize combines the outboxes of one webhook.
func Summarize(all []*Outbox) (d model.WebhookDelivery) {
	for _, o := range all {
		d.Pending, d.Dropped, d.DeliveredTime = d.Pending+len(o.Pending), d.Dropped+o.Dropped, max(d.DeliveredTime, o.DeliveredTime)
		if o.ErrorTime > d.ErrorTime {
			d.Error, d.ErrorTime = o.Error, o.ErrorTime
		}
	}
	return d
}
