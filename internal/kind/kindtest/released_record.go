package kindtest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/base/version"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// Recorder builds clusters with the current code, and records them for later releases.
type Recorder struct {
	t        *testing.T
	releases Releases
	image    *model.NodeImage
	agent    agentAbilities
	dir      string
}

// Record lets build record clusters, and checks that the current code leaves them alone. With the
// path of this release's node image, it adds them to ReleasesDir. Without one, it discards them.
// It skips the test if the image is of another type.
func (r Releases) Record(t *testing.T, imageFile string, build func(*Recorder)) {
	t.Helper()
	rec, root := &Recorder{t: t, releases: r, agent: currentAgent()}, t.TempDir()
	rec.dir = filepath.Join(root, version.Number, r.Folder)
	if imageFile != "" {
		rec.image = readImage(t, imageFile)
	} else {
		files := r.recordings(t, ReleasesDir)
		rec.image = readRecording(t, files[len(files)-1]).Image
	}
	if got := kind.TypeOf(rec.image); got != r.Kind.Type() {
		t.Skipf("the image is for %s", got)
	}

	build(rec)
	r.NewSteps, r.RepeatedSteps = nil, nil
	r.Check(t, root)
	if imageFile != "" && !t.Failed() {
		if err := os.CopyFS(ReleasesDir, os.DirFS(root)); err != nil {
			t.Fatal(err)
		}
	}
}

// readImage returns what the server stores about a node image, whose first entry is its manifest.
func readImage(t *testing.T, file string) *model.NodeImage {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var manifest struct {
		model.NodeImage
		Kind   string
		Images map[string]string
	}
	entries := tar.NewReader(f)
	if _, err = entries.Next(); err == nil {
		err = json.NewDecoder(entries).Decode(&manifest)
	}
	if err != nil {
		t.Fatalf("%s is not a node image: %v", file, err)
	}
	manifest.ClusterType, manifest.ContainerImages = manifest.Kind, manifest.Images
	return &manifest.NodeImage
}

// New returns a new cluster with these numbers of control plane nodes and workers. adapt changes its
// spec.
func (r *Recorder) New(controlPlane, workers int, adapt ...func(*model.Cluster)) *World {
	c := &model.Cluster{Meta: model.Meta{Name: "demo"}, ControlPlane: model.NodeGroup{Count: controlPlane}, WorkerCount: workers}
	for _, f := range adapt {
		f(c)
	}
	w := New(r.releases.kindOf(r.t, r.image), c, r.image)
	if r.releases.Prepare != nil {
		r.releases.Prepare(w)
	}
	return w
}

// Restricted is the outbound access of a company's network: a trust bundle, a proxy and mirrors.
func Restricted() model.Egress {
	return egress([]string{"trust=company,partner", "proxy=http://proxy.example:3128", "direct=.example", "docker.io=https://mirror.example"})
}

// Save lets a cluster become READY and idle, and records it.
func (r *Recorder) Save(name string, w *World) {
	r.t.Helper()
	c := w.View.Cluster
	for range 3 {
		if err := r.releases.settle(w, filterAddresses); err != nil || !w.Last.Ready {
			r.t.Fatalf("%s is not ready (%v): %s", name, err, strings.Join(w.Describe(w.Last), "; "))
		}
		c.State, c.TaskID = model.ClusterReady, ""
		w.View.Now += time.Hour.Milliseconds()
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	err := json.NewEncoder(z).Encode(recording{View: asStored(w.View), Agent: r.agent})
	if err = errors.Join(err, z.Close(), os.MkdirAll(r.dir, 0o755)); err == nil {
		err = os.WriteFile(filepath.Join(r.dir, name+recordingSuffix), packed.Bytes(), 0o644)
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// filterAddresses sets the nodes' address filters as the controller does.
func filterAddresses(w *World) {
	for _, n := range w.View.Nodes {
		network := &n.VM.Networks[0]
		network.Filtered, network.Floating = !w.View.Subnet.Unfiltered, nil
		if n.VM.Pool == "" {
			network.Floating = []string{w.View.Addresses[kind.EndpointAddress].String()}
		}
		for _, a := range w.View.Cluster.AddOns {
			if w.View.Cluster.RunsWorkloads(n.VM) {
				network.Floating = append(network.Floating, a.Addresses...)
			}
		}
	}
}

// asStored returns the view as the controller builds it from the store.
func asStored(v kind.View) kind.View {
	for name, address := range v.Addresses {
		v.Cluster.ExtendedProperties[name+"_ip"] = address.String()
	}
	v.Nodes = slices.SortedFunc(slices.Values(v.Nodes), func(a, b kind.Node) int { return strings.Compare(a.VM.Name, b.VM.Name) })
	if v.Provider != nil {
		provider := asStored(*v.Provider)
		provider.Nodes = slices.DeleteFunc(provider.Nodes, func(n kind.Node) bool { return n.VM.Pool != model.ServiceGroup })
		v.Provider = &provider
	}
	return v
}
