package declared

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
)

// FuzzSpec checks Default and Validate with arbitrary specs.
func FuzzSpec(f *testing.F) {
	for _, c := range []*model.Cluster{
		{Meta: model.Meta{Name: "demo"}, WorkerCount: 2, Version: testImage().Version},
		{Meta: model.Meta{Name: "demo"}, WorkerCount: 3, Version: testImage().Version, Endpoint: "tcp://100.64.10.9:2376",
			State: model.ClusterResizing, PodCIDR: "10.0.0.0/16",
			ControlPlane: model.NodeGroup{Count: 3, Numbers: []int{0, 1, 3}, Flavor: "big", DiskFlavor: "disk"},
			Pools:        []model.Pool{{Name: "a", NodeGroup: model.NodeGroup{Count: 2, Numbers: []int{1, 4}}}, {Name: "b", NodeGroup: model.NodeGroup{Count: 1}}}},
		{Pools: []model.Pool{{NodeGroup: model.NodeGroup{Numbers: []int{-1, 1 << 40}}}}, WorkerCount: -1},
	} {
		raw, err := json.Marshal(c)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(raw)
	}
	f.Fuzz(func(t *testing.T, raw []byte) { kindtest.CheckSpec(t, swarm, testImage(), raw) })
}

// FuzzDecide checks the decisions in arbitrary histories of a cluster; see also checked.
func FuzzDecide(f *testing.F) {
	// In the usual order of events, a cluster is created, grows, and shrinks.
	round := []byte{3, 0, 0, 0, 4, 0, 4, 1, 4, 2, 4, 3}
	smooth := append([]byte{2, 1}, bytes.Repeat(round, 6)...)
	gone := append(slices.Clone(round), 9, 1)
	f.Add(1, 2, smooth)
	f.Add(1, 1, append(append(slices.Clone(smooth), 8, 2, 0), bytes.Repeat(round, 6)...))
	f.Add(1, 2, append(append(slices.Clone(smooth), 8, 1, 0, 1, 1), bytes.Repeat(gone, 9)...))
	f.Add(3, 1, append(append(slices.Clone(smooth), 8, 0, 1, 0, 1, 1), bytes.Repeat(gone, 9)...))
	f.Add(3, 1, append(append(slices.Clone(smooth), 9, 255, 6, 1, 4, 40), bytes.Repeat(gone, 9)...))
	f.Add(1, 1, append([]byte{2, 1, 3, 0, 0, 5, 0, 6, 7, 3, 9, 1, 1}, round...))
	f.Fuzz(func(t *testing.T, managers, workers int, script []byte) {
		if managers < 1 || managers > 5 || workers < 0 || workers > 4 || len(script) > 250 {
			return
		}
		w := newWorld(t, &model.Cluster{Meta: model.Meta{Name: "demo"}, ControlPlane: model.NodeGroup{Count: managers}, WorkerCount: workers,
			State: model.ClusterCreating, ExtendedProperties: map[string]string{}})
		if swarm.Validate(w.View.Cluster, testImage()) != nil {
			return
		}
		kindtest.CheckHistory(t, w.World, script, []string{nodespec.RoleWorker, roleManager, ""})
	})
}
