package kubernetes

import (
	"fmt"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// BenchmarkDecide measures a decision when there is nothing to do.
func BenchmarkDecide(b *testing.B) {
	for _, workers := range []int{2, 1000} {
		b.Run(fmt.Sprintf("%d workers", workers), func(b *testing.B) {
			w := newWorld(&model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: workers, PodCIDR: "10.240.0.0/13"})
			for !w.Last.Ready {
				w.Decide()
				if err := w.CarryOut(); err != nil {
					b.Fatal(err)
				}
				for _, n := range w.View.Nodes {
					if n.Plan != nil {
						if err := w.Agents.Run(n.VM.Name, "all"); err != nil {
							b.Fatal(err)
						}
					}
				}
			}
			for b.Loop() {
				w.Decide()
			}
		})
	}
}
