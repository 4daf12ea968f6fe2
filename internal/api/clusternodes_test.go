package api

import (
	"context"
	"fmt"
	"io"

	"github.com/pleiad/pleiad/internal/base/mask"
	"github.com/pleiad/pleiad/internal/control/cluster/nodeaccess"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/wire"
)

// fakeInside is the fake of the services that reach into clusters. Package server tests the real ones with a real agent.
type fakeInside struct{ *calls }

func (fakeInside) Nodes(string) ([]model.ClusterNode, error) { return []model.ClusterNode{}, nil }

func (f fakeInside) Restart(_ context.Context, id, node string, s model.NodeRestartSpec) (*model.Task, error) {
	return f.record(fmt.Sprint("Restart ", id, " ", node, " ", s.Force))
}

func (f fakeInside) Replace(_ context.Context, id, node string, s model.NodeReplaceSpec) (*model.Task, error) {
	return f.record(fmt.Sprint("Replace ", id, " ", node, " ", s.Force))
}

func (fakeInside) Logs(_ context.Context, _, _ string, _ model.NodeLogQuery, emit func(string) error) error {
	return emit("a line\n")
}

func (fakeInside) Shell(context.Context, string, string, nodeaccess.Shell) (int, error) {
	return 0, nil
}

func (fakeInside) Collect(context.Context, string, nodeaccess.Collector) error { return nil }

func (fakeInside) Masker(string) (mask.Masker, error) { return mask.New(nil), nil }

func (fakeInside) CheckOffered(*model.Cluster) error { return nil }

func (fakeInside) Overview(context.Context, string, model.ClusterCredential) (model.WorkloadOverview, error) {
	return model.WorkloadOverview{Workloads: []model.WorkloadSummary{}, Pods: []model.PodSummary{}, Warnings: []model.WarningEvent{}}, nil
}

func (fakeInside) PodLog(context.Context, string, model.ClusterCredential, model.PodLogQuery) (model.PodLog, error) {
	return model.PodLog{}, nil
}

func (fakeInside) Alerts(context.Context, string, model.ClusterCredential) ([]model.ClusterAlert, error) {
	return []model.ClusterAlert{}, nil
}

func (fakeInside) Pending(string) []wire.Call { return nil }

func (fakeInside) Awaits(string, string) bool { return false }

func (fakeInside) Answer(string, string, io.ReadWriteCloser) {}
