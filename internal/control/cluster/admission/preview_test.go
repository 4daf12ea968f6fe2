package admission_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

func TestPreviewAgreesWithCreation(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	s := w.Start()
	w.SetUp(s, append(controltest.Memory(30), model.QuotaLineItem{Key: "floating-ip", Value: 5, Unit: model.UnitCount}), "h1")
	image := archivetest.KubernetesIn(t, controltest.Version, archive.LXDSquashfs, []byte("root"),
		model.AddOn{Name: "balancer", Version: "v1", Description: "Balances", Default: true, Addresses: 4})
	spec := controltest.ClusterSpec("demo", 1)
	spec.ImageID = w.Done(s.Images.CreateImage(ctx, "with-add-on", "EAGER", bytes.NewReader(image)))
	spec.SubnetID = w.Done(s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{
		Name: "small", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.65.0.0/28", Gateway: "100.65.0.1",
	}))

	p, err := s.Clusters.PreviewCluster(ctx, w.Project, spec)
	if err != nil || len(p.Shortages) > 0 {
		t.Fatalf("got %v, %v; want no shortages", p.Shortages, err)
	}
	cl, err := store.Clusters.Get(w.Store, w.Done(s.Clusters.CreateCluster(ctx, w.Project, spec)))
	if err != nil || !slices.Equal(cl.Reserved, p.Cost) {
		t.Errorf("got %+v, %v; want it to reserve %v", cl, err, p.Cost)
	}
	spec.Name = "second"
	p, err = s.Clusters.PreviewCluster(ctx, w.Project, spec)
	if len(p.Shortages) != 2 || !strings.Contains(p.Shortages[0].Message, "floating-ip") || p.Shortages[1].Data["needed"] != "7" {
		t.Errorf("got %v, %v; want shortages of the add-on's quota and addresses", p.Shortages, err)
	}
}
