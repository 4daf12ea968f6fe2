package kubernetes

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/model"
)

// FuzzSpec checks Default and Validate with arbitrary specs.
func FuzzSpec(f *testing.F) {
	for _, c := range []*model.Cluster{
		{Meta: model.Meta{Name: "demo"}, WorkerCount: 2, Version: testImage().Version},
		{Meta: model.Meta{Name: "demo"}, WorkerCount: 3, Version: testImage().Version, Endpoint: "https://100.64.10.20:6443",
			State: model.ClusterResizing, PodCIDR: "10.0.0.0/16", ServiceCIDR: "10.1.0.0/16",
			ControlPlane:       model.NodeGroup{Count: 3, Flavor: "big", DiskFlavor: "disk"},
			Pools:              []model.Pool{{Name: "a", NodeGroup: model.NodeGroup{Count: 2, Numbers: []int{1, 4}}}, {Name: "b", NodeGroup: model.NodeGroup{Count: 1}}},
			ExtendedProperties: map[string]string{"cluster_version": testImage().Version, "container_network": "10.2.0.0/16"}},
		{Pools: []model.Pool{{NodeGroup: model.NodeGroup{Numbers: []int{-1, 1 << 40}}}}, WorkerCount: -1},
	} {
		raw, err := json.Marshal(c)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(raw)
	}
	f.Fuzz(func(t *testing.T, raw []byte) { kindtest.CheckSpec(t, Kind{}, testImage(), raw) })
}

// FuzzDecide checks the decisions in arbitrary histories of a cluster.
func FuzzDecide(f *testing.F) {
	// In the usual order of events, a cluster is created, grows, and shrinks.
	round := []byte{3, 0, 0, 0, 4, 0, 4, 1, 4, 2}
	smooth := append([]byte{2, 1}, bytes.Repeat(round, 4)...)
	f.Add(1, 2, smooth)
	f.Add(1, 1, append(append(slices.Clone(smooth), 8, 2, 2), bytes.Repeat(round, 3)...))
	f.Add(1, 2, append(append(slices.Clone(smooth), 8, 1, 0, 0), bytes.Repeat(append(round, 9, 1), 3)...))
	f.Add(1+8, 2, smooth)
	f.Add(2+3*8, 1, append(append(slices.Clone(smooth), 8, 1, 0, 0), bytes.Repeat(append(round, 9, 1), 3)...))
	f.Add(1, 1, append([]byte{2, 1, 3, 0, 0, 5, 0, 6, 7, 3, 9, 1, 1}, round...))
	f.Fuzz(func(t *testing.T, masters, workers int, script []byte) {
		etcd := masters / 8
		if masters %= 8; masters < 1 || masters > 5 || etcd > 5 || workers < 0 || workers > 4 || len(script) > 150 {
			return
		}
		c := &model.Cluster{Meta: model.Meta{Name: "demo"}, ControlPlane: model.NodeGroup{Count: masters}, Service: model.NodeGroup{Count: etcd}, WorkerCount: workers,
			State: model.ClusterCreating, ExtendedProperties: map[string]string{}}
		w := newWorld(c)
		if (Kind{}).Validate(c, testImage()) != nil {
			return
		}
		w.trackEffects(t)
		kindtest.CheckHistory(t, w.World, script, []string{RoleWorker, RoleMaster, RoleEtcd, ""})
	})
}
