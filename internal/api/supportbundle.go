package api

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"mime"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/base/mask"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// bundleTasks is the number of a cluster's latest tasks in its support bundle.
const bundleTasks = 100

func supportBundleRoute(s *server) {
	o := clusters.op("getSupportBundle", "GET /v1/clusters/{id}/support-bundle", "Download a cluster's conditions, tasks and logs, without its secrets")
	o.Description += ` Logs and workloads are included only with the permission "connect". The file ` + model.BundleGaps + ` lists what could not be collected.`
	o.Parameters = []*huma.Param{{Name: "id", In: "path", Required: true, Schema: &huma.Schema{Type: huma.TypeString}}}
	fileRoute(s, withRoute(o, func(rt *route) { rt.audited = true }), "application/gzip", func(w http.ResponseWriter, r *http.Request) {
		streamFromNodes(s, w, r, "application/gzip", func(ctx context.Context, out *progressWriter) error {
			return writeBundle(ctx, s, r.PathValue("id"), out)
		})
	})
}

func writeBundle(ctx context.Context, s *server, id string, out *progressWriter) error {
	cl, err := clusters.find(ctx, s.objects, id)
	if err != nil {
		return err
	}
	b := &bundle{server: s, ctx: ctx, cluster: &cl, time: time.Now()}
	if b.masker, err = s.NodeAccess.Masker(id); err != nil {
		return err
	}
	b.folder = model.BundleName(cl.Name, b.time)
	out.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": b.folder + ".tar.gz"}))
	if err := out.send(""); err != nil { // the nodes may take longer than a client waits for the first byte
		return err
	}
	buffered := bufio.NewWriterSize(flushed{out}, 32<<10)
	compressed := gzip.NewWriter(buffered)
	b.archive = tar.NewWriter(compressed)
	for _, step := range []func() error{b.addRecords, b.addInside, b.addGaps, b.archive.Close, compressed.Close, buffered.Flush} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// flushed leaves no deadline behind, because a node can take long to send the next file.
type flushed struct{ out *progressWriter }

func (f flushed) Write(p []byte) (int, error) { return len(p), f.out.send(string(p)) }

// bundle writes the support bundle for one request. Its documents are what the API shows to the caller.
type bundle struct {
	*server
	ctx     context.Context // of the request
	cluster *model.Cluster
	masker  mask.Masker
	archive *tar.Writer
	folder  string
	time    time.Time
	gaps    strings.Builder
}

// Add implements nodeaccess.Collector.
func (b *bundle) Add(path string, content []byte) error {
	if err := b.archive.WriteHeader(&tar.Header{Name: b.folder + "/" + path, Mode: 0o600, Size: int64(len(content)), ModTime: b.time}); err != nil {
		return err
	}
	_, err := b.archive.Write(content)
	return err
}

// Miss implements nodeaccess.Collector.
func (b *bundle) Miss(path string, cause error) {
	fmt.Fprintf(&b.gaps, "%s: %s\n", path, b.masker.Text(b.userError(b.ctx, cause).Error()))
}

// addDocument adds a value as JSON, or records why there is none.
func (b *bundle) addDocument(path string, value any, failure error) error {
	var document any
	text, err := json.Marshal(value)
	if err = errors.Join(failure, err); err == nil {
		err = json.Unmarshal(text, &document)
	}
	if err == nil {
		text, err = json.MarshalIndent(b.masker.JSON(document), "", "  ")
	}
	if err != nil {
		b.Miss(path, err)
		return nil
	}
	return b.Add(path, append(text, '\n'))
}

// addRecords adds what the server knows without asking the cluster.
func (b *bundle) addRecords() error {
	id := b.cluster.ID
	documents := []struct {
		path string
		read func() (any, error)
	}{
		{"server.json", func() (any, error) { return b.Info, nil }},
		{"cluster.json", func() (any, error) { return b.cluster, nil }},
		{"nodes.json", func() (any, error) { return b.ClusterNodes.Nodes(id) }},
		{"vms.json", func() (any, error) { return latest(b, vms, "clusterId", math.MaxInt32) }},
		{"tasks.json", func() (any, error) { return latest(b, tasks, "entityId", bundleTasks) }},
		{"history.json", func() (any, error) { return b.History.Events(id) }},
	}
	for _, d := range documents {
		value, err := d.read()
		if err := b.addDocument(d.path, value, err); err != nil {
			return err
		}
	}
	return nil
}

// latest returns the newest of the objects whose field has the id of the bundle's cluster.
func latest[T any](b *bundle, n *noun[T], field string, limit int) ([]T, error) {
	all, err := n.source(b.objects).List(b.ctx, Query{Index: field, Value: b.cluster.ID, Limit: math.MaxInt32})
	shown := []T{}
	for _, v := range all[max(0, len(all)-limit):] {
		shown = append(shown, n.present(v))
	}
	return shown, err
}

// addInside adds what only the cluster knows, if the caller may ask it.
func (b *bundle) addInside() error {
	id := b.cluster.ID
	if err := rightsOf(b.ctx).require(b.ctx, need(policy.Connect, clusters), id); err != nil {
		b.Miss("nodes", err)
		return nil
	}
	if err := b.NodeAccess.Collect(b.ctx, id, b); err != nil || b.Workloads.CheckOffered(b.cluster) != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(b.ctx, requestTimeout)
	defer cancel()
	var overview model.WorkloadOverview
	credential, err := issueCredential(ctx, b.server, id, nil)
	if err == nil {
		overview, err = b.Workloads.Overview(ctx, id, credential)
	}
	return b.addDocument("workloads.json", overview, err)
}

func (b *bundle) addGaps() error {
	if b.gaps.Len() == 0 {
		return nil
	}
	return b.Add(model.BundleGaps, []byte(b.gaps.String()))
}
