package throttle

import (
	"context"
	"sync"
)

// Queues lets one activity of each key run at a time, in the order of their arrival.
type Queues struct {
	mu    sync.Mutex
	byKey map[string]*queue
}

type queue struct {
	turn chan struct{}
	// length counts the running activity too.
	length int
}

// Enter waits for a key's turn, or until ctx ends. The caller ends its turn with leave.
func (q *Queues) Enter(ctx context.Context, key string) (leave func(), _ error) {
	own := q.join(key)
	select {
	case own.turn <- struct{}{}:
		return func() {
			<-own.turn
			q.quit(key)
		}, nil
	case <-ctx.Done():
		q.quit(key)
		return nil, ctx.Err()
	}
}

func (q *Queues) join(key string) *queue {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.byKey == nil {
		q.byKey = map[string]*queue{}
	}
	if q.byKey[key] == nil {
		q.byKey[key] = &queue{turn: make(chan struct{}, 1)}
	}

	q.byKey[key].length++
	return q.byKey[key]
}

func (q *Queues) quit(key string) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.byKey[key].length--
	if q.byKey[key].length == 0 {
		delete(q.byKey, key)
	}
}
