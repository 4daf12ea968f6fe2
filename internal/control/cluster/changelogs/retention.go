package changelogs

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// span is a log with the backups that it continues, oldest first. Dropping the first shortens the log.
type span struct {
	*Log
	backups []*model.ClusterBackup
}

func spanOf(l *Log, all []*model.ClusterBackup) span {
	own := slices.DeleteFunc(slices.Clone(all), func(b *model.ClusterBackup) bool { return !l.continues(b) })
	slices.SortFunc(own, func(a, b *model.ClusterBackup) int { return cmp.Compare(a.ID, b.ID) })
	return span{l, own}
}

// needed returns the bytes of the log that its backups need.
func (s span) needed() int64 {
	if len(s.backups) == 0 {
		return 0
	}
	return s.Received - s.backups[0].LogOffset
}

// since drops what no restore to a time after the horizon needs.
func (s span) since(horizon int64) span {
	if s.Closed && s.Until < horizon {
		s.backups = nil
	}
	for len(s.backups) > 1 && s.backups[1].State == model.StateReady && s.backups[1].ReceivedTime <= horizon {
		s.backups = s.backups[1:]
	}
	return s
}

// retained returns the part of the log that must stay. cl is nil if the cluster was deleted: its logs then stay
// whole, for as long as its scheduled backups do.
func (s span) retained(cl *model.Cluster, now int64) span {
	if cl != nil {
		return s.since(now - cl.LogRetention().Milliseconds())
	}

	expired := func(b *model.ClusterBackup) bool {
		return b.ClusterDeletedTime != 0 && now-b.ClusterDeletedTime >= model.KeptAfterDeletion.Milliseconds()
	}
	if slices.ContainsFunc(s.backups, expired) {
		s.backups = nil
	}
	return s
}

// starts returns the backup from which the log starts, and later ones that are at least a stride apart. Without
// those, the start could never move on, and the log would grow forever.
func (s span) starts(stride int64) (starts []*model.ClusterBackup) {
	for _, b := range s.backups {
		isFarEnough := len(starts) == 0 || b.ReceivedTime-starts[len(starts)-1].ReceivedTime >= stride
		if b.State == model.StateReady && isFarEnough {
			starts = append(starts, b)
		}
	}
	return starts
}

// Needed returns those of a cluster's backups that must stay so that its logs reach back as far as its retention.
// They are a few, whatever the interval between backups.
func Needed(r store.Reader, cl *model.Cluster, all []*model.ClusterBackup, now int64) (needed []*model.ClusterBackup, _ error) {
	logs, _, err := Logs.List(r, store.Query{Index: "clusterId", Value: cl.ID})
	for _, l := range logs {
		needed = append(needed, spanOf(l, all).retained(cl, now).starts(cl.LogRetention().Milliseconds()/2)...)
	}
	return needed, err
}

// within shortens logs until they fit together. The cluster whose logs take the most space loses
// its oldest changes first.
func within(spans []span, room int64) []span {
	spans = slices.SortedFunc(slices.Values(spans), func(a, b span) int { return cmp.Compare(a.ID, b.ID) })
	for {
		used, shares := int64(0), map[string]int64{}
		for _, s := range spans {
			used += s.needed()
			shares[s.ClusterID] += s.needed()
		}
		if used <= max(room, 0) {
			return spans
		}
		largest := slices.MaxFunc(spans, func(a, b span) int { return cmp.Compare(shares[a.ClusterID], shares[b.ClusterID]) })
		i := slices.IndexFunc(spans, func(s span) bool { return s.ClusterID == largest.ClusterID && s.needed() > 0 })
		spans[i].backups = spans[i].backups[1:]
	}
}

// recoverable returns ClusterBackup.RecoverableUntil by the id of the backup.
func (s span) recoverable() map[string]int64 {
	times, until := map[string]int64{}, s.Until
	for _, b := range slices.Backward(s.backups) {
		if b.State == model.StateReady {
			times[b.ID], until = max(until, b.ReceivedTime), min(until, b.ReceivedTime)
		}
	}
	return times
}
