package simulation

import (
	"bytes"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/kinds"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// profile is what the model of the software must know about a kind.
type profile struct {
	name, clusterType string
	// setting can change to each of values. Nodes fail to apply the last one.
	setting string
	values  []string
	// restarts is set if a node stops serving while it takes a new value.
	restarts bool
	// keepsVotes is set if a node that has left counts as a voter until the others forget it.
	keepsVotes bool
	// sharded is set if each node has a share of the data, and leaderless if any one node is a quorum.
	sharded, leaderless bool
}

var profiles = []profile{
	{name: "postgresql", clusterType: "POSTGRESQL", setting: "maxConnections", values: []string{"110", "120", "166"}, restarts: true},
	{name: "valkey", clusterType: "VALKEY", setting: "failoverSeconds", values: []string{"7", "8", "26"}, keepsVotes: true},
	{name: "kubernetes", clusterType: "KUBERNETES", setting: "maxPods", values: []string{"111", "112", "166"}},
	{name: "nomad", clusterType: "NOMAD", setting: "drainMinutes", values: []string{"7", "8", "26"}},
	{name: "swarm", clusterType: "SWARM"},
	{name: "cassandra", clusterType: "CASSANDRA", setting: "repairDays", values: []string{"5", "6", "9"}, sharded: true, leaderless: true},
	{name: "mongodb", clusterType: "MONGODB", setting: "cacheMb", values: []string{"300", "400", "666"}, restarts: true},
	{name: "kafka", clusterType: "KAFKA", setting: "retentionHours", values: []string{"24", "48", "666"}, restarts: true, sharded: true},
	{name: "hadoop", clusterType: "HADOOP", setting: "fs.trash.interval", values: []string{"60", "120", "666"}, restarts: true, sharded: true},
}

func (p profile) isKubernetes() bool { return p.clusterType == string(model.Kubernetes) }

func (p profile) badValue() string {
	if p.setting == "" {
		return ""
	}
	return p.values[len(p.values)-1]
}

// nextMajor is the version for which PostgreSQL must convert its data.
const nextMajor = "v10.0.0"

var (
	hosts   = []string{"h1", "h2", "h3", "h4", "h5", "h6"}
	images  = []string{"v9.8.1", "v9.8.2", "v9.8.3", nextMajor}
	flavors = []string{"medium", "large"}
)

// installation is the state from which each run starts. Runs only read it.
type installation struct {
	*controltest.World
	t *testing.T
	// state is a copy of the store in memory, because a run's bubble must not call etcd. start is the time of its first move.
	state   *store.Store
	start   time.Time
	library kind.Library
	// ids are those of the hosts by name, and of the images by kind and version.
	ids map[string]string
	// invitations are what the leader of each kind prints for new nodes.
	invitations map[string]string
}

func install(t *testing.T) *installation {
	in := &installation{World: controltest.New(t, nil), t: t, library: new(declared.Library)}
	in.ids, in.invitations = map[string]string{}, map[string]string{}
	s, ctx := in.Start(), t.Context()
	in.SetUp(s, controltest.Memory(1000), hosts...)
	for i, name := range hosts {
		in.ids[name] = in.Hosts[i]
	}
	for i, name := range flavors {
		in.Done(s.Tenancy.CreateFlavor(ctx, controltest.VMFlavor(name, float64(3+i))))
	}

	in.Done(s.Tenancy.CreateFlavor(ctx, disks.VolumeFlavor()))
	in.Done(s.Deployment.UpdateDeployment(ctx, model.DeploymentUpdateSpec{UndoDays: new(model.MaxUndoDays)}))

	for _, p := range profiles {
		for _, version := range images {
			name := p.name + "-" + version
			in.ids[name] = in.Done(s.Images.CreateImage(ctx, name, "ON_DEMAND", in.image(p, version)))
		}
		if !p.isKubernetes() {
			spec := model.ClusterConfigurationSpec{Type: p.clusterType, ImageID: in.ids[p.name+"-"+images[0]]}
			in.Done(s.Clusters.EnableClusterType(ctx, spec))
		}
	}

	in.Stop()
	in.state, in.start = in.Store.Fork(), time.Now().Truncate(24*time.Hour).Add(48*time.Hour)
	must(in.state.Upgraded(ctx)) // it remembers the answer

	return in
}

// image returns an archive with a shipped kind.
func (in *installation) image(p profile, version string) io.Reader {
	m := archivetest.Manifest(version)
	m.Kind, m.Components["etcd-backup"] = p.clusterType, "v2.0.0"
	m.Components["postgresql-9"] = "9.8"
	if p.isKubernetes() {
		m.AddOns = []model.AddOn{{Name: "storage", Version: "v1.0.0", Description: "Volumes"}}
	} else {
		m.Definition = must(kinds.Definition(kinds.Folder(p.clusterType)))
		in.invitations[p.name] = must(kinds.Load(kinds.Folder(p.clusterType))).SampleInvitation()
	}

	content := []byte("root file system")
	payload := must(archive.DescribeReader(bytes.NewReader(content), "rootfs", archive.LXDSquashfs))
	return must(archive.Wrap(m, payload, bytes.NewReader(content)))
}

// must is for calls that only a mistake in the simulation itself can make fail.
func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(fmt.Errorf("simulation: %w", err))
	}
}
