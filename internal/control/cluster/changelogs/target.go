package changelogs

import (
	"errors"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Target reads the time of a request for a restore, and checks that a backup and its log can reach it.
func (c *Core) Target(b *model.ClusterBackup, text string) (none model.RestoreTarget, _ error) {
	if text == "" {
		return none, nil
	}
	target, err := model.ParseRestoreTarget(text, c.Clock())
	if err != nil {
		return none, err
	}
	l, err := c.logOf(b)
	if err != nil {
		return none, err
	}
	if target.Time < b.ReceivedTime {
		return none, model.Errorf(model.CodeInvalidEntity, "time: backup %s was complete only at %s", b.Name, timeText(b.ReceivedTime)).
			WithAction("choose a later time, or an earlier backup")
	}
	_, err = l.reaches(target, c.Now())
	return target, err
}

func (c *Core) logOf(b *model.ClusterBackup) (*Log, error) {
	missing := model.Errorf(model.CodeInvalidEntity, "time: Pleiad does not have the changes after backup %s", b.Name).
		WithAction("restore the backup without a time, or see 'pleiad cluster backup times %s'", b.ClusterName)
	if b.LogID == "" {
		return nil, missing
	}
	l, err := Logs.Get(c.Store, b.LogID)
	if errors.Is(err, store.ErrNotFound) || err == nil && !l.continues(b) {
		return nil, missing
	}
	return l, err
}

// reaches reports whether a log has all changes up to a target. It fails if the log never will.
func (l *Log) reaches(target model.RestoreTarget, now int64) (bool, error) {
	switch {
	case l.Until >= target.Time:
		return true, nil
	case l.growing(now):
		return false, nil
	case target.Latest:
		return true, nil
	}
	return false, model.Errorf(model.CodeInvalidEntity, "time: the saved changes end at %s", timeText(l.Until)).
		WithAction("choose a time that 'pleiad cluster backup times %s' lists", l.ClusterID)
}

func timeText(millis int64) string { return model.RestoreTarget{Time: millis}.String() }
