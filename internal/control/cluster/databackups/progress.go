package databackups

import (
	"context"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// progressEvery is the shortest time between two changes of a task.
const progressEvery = 2 * time.Second

// Progress shows a transfer in a step of a task. A failure to do so does not concern the transfer.
type Progress struct {
	show  func(text string)
	clock func() time.Time
	name  string
	shown time.Time
}

// NewProgress returns that of a part with a name. It shows nothing if taskID is empty.
func NewProgress(ctx context.Context, b tasks.Base, w tasks.Writer, taskID, step, name string) *Progress {
	show := func(text string) {
		if taskID == "" {
			return
		}
		_ = w.Update(ctx, func(tx *store.Tx) error {
			return ChangeTask(tx, taskID, func(t *model.Task) { tasks.SetStep(t, step, model.TaskStarted, text, nil, b.Now()) })
		})
	}
	return &Progress{show: show, clock: b.Clock, name: name, shown: b.Clock()}
}

// Note shows the name with a remark, which stays in later texts.
func (p *Progress) Note(remark string) {
	p.name += " (" + remark + ")"
	p.show(p.name)
}

// Set shows a number of bytes, and their total unless that is 0.
func (p *Progress) Set(done, total int64) {
	if p.clock().Sub(p.shown) < progressEvery {
		return
	}

	text := p.name + ": " + Bytes(done)
	if total > done {
		text += " of " + Bytes(total)
	}
	p.shown = p.clock()
	p.show(text)
}

// Follow shows what count returns until work has ended.
func (p *Progress) Follow(ctx context.Context, count func() int64, total int64, work func() error) error {
	var showing sync.WaitGroup
	defer showing.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()

	showing.Go(func() {
		for retry.Pause(ctx, progressEvery) {
			p.Set(count(), total)
		}
	})
	return work()
}
