package declared

import (
	"fmt"
	"testing"

	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/model"
)

// BenchmarkDecide measures a decision when there is nothing to do.
func BenchmarkDecide(b *testing.B) {
	for _, workers := range []int{2, 1000} {
		b.Run(fmt.Sprintf("%d workers", workers), func(b *testing.B) {
			w := newWorld(b, &model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: workers})
			w.Kind = swarm
			for !w.Last.Ready {
				w.Settle(b, 1)
			}
			for b.Loop() {
				w.Decide()
			}
			if !kindtest.Idle(w.Last) {
				b.Errorf("got a decision to do something: %v", w.Describe(w.Last))
			}
		})
	}
}
