package compat_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/imagefile"
	"github.com/pleiad/pleiad/internal/store/storetest"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

const gib = int64(1) << 30

// world is a complete server with simulated hosts and nodes, and the objects that a client
// of 1.1.1 has created.
type world struct {
	t      testing.TB
	fleet  *sim.Fleet
	server *httptest.Server
	names  int // number of names that fresh has returned

	// The ids of the objects that createAll creates.
	tenant, ticket, project, image, subnet, zone, host, cluster, vm, disk, flavor, datastore, task string
}

// admin accepts one token.
type admin struct{ api.Authenticator }

func (admin) Authenticate(_ context.Context, token string) (model.Caller, error) {
	if token != "admin" {
		return model.Caller{}, model.Errorf(model.CodeInvalidAuthToken, "the token is invalid")
	}
	return model.Caller{Subject: "administrator", Admin: true}, nil
}

func newWorld(t testing.TB) *world {
	w := &world{t: t, fleet: sim.New()}
	st, err := store.Open(t.Context(), storetest.Options(t))
	if err != nil {
		t.Fatal(err)
	}
	w.transact(st, func(tx *store.Tx) error {
		return store.Deployments.Put(tx, &model.Deployment{
			Meta: model.Meta{ID: deployment.ID, Kind: "deployment"}, State: model.StateReady,
			ImageDatastores: []string{}, ClusterConfigurations: []model.ClusterConfiguration{},
		})
	})
	files, err := imagefile.Open(filepath.Join(t.TempDir(), "images"))
	if err != nil {
		t.Fatal(err)
	}
	controller := control.New(control.Config{
		Store: st, Kinds: kind.NewRegistry(kubernetes.Kind{}), Connectors: hypervisor.Connectors{"sim": w.fleet, "lxd": w.fleet},
		Images: files, Identity: newIdentity(t), NodeEndpoints: []string{"https://100.64.0.1:9443"},
		Replica: "a", ReplicaName: "server a", Logger: slog.New(slog.DiscardHandler),
	})
	nodes := &simnode.Nodes{Dial: func(context.Context) (simnode.Controller, error) { return controller.Nodes, nil }}
	w.fleet.Agent = nodes.Run
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- controller.Run(ctx) }()
	w.server = httptest.NewServer(api.New(config(ctx, st, controller)))
	t.Cleanup(func() {
		w.server.Close()
		w.fleet.Close()
		stop()
		if err := errors.Join(<-done, st.Close()); err != nil {
			t.Errorf("the server stopped with %v", err)
		}
	})
	return w
}

func (w *world) transact(st *store.Store, fn func(*store.Tx) error) {
	if _, err := st.Update(context.Background(), "", fn); err != nil {
		w.t.Fatal(err)
	}
}

func newIdentity(t testing.TB) *control.Identity {
	ca, err := pki.NewAuthority("Test", pki.AuthorityValidity, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := pki.NewKeyPair()
	if err != nil {
		t.Fatal(err)
	}
	tokens, err := pki.NewTokens(pair.Key, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	return &control.Identity{ID: "test", CA: ca, Tokens: tokens}
}

func config(ctx context.Context, st *store.Store, c *control.Controller) api.Config {
	return api.Config{
		Services: api.ServicesOf(c),
		Store:    st, Status: c.Status, Nodes: c.Nodes, Authenticator: admin{}, Life: ctx,
		NodeFromCertificate: func(*x509.Certificate) (string, error) { return "", errors.New("not a node") },
		Info:                model.Info{BaseVersion: "1.1.1", FullVersion: "1.1.1+test", NetworkType: "PHYSICAL"},
		Auth:                model.AuthInfo{Enabled: true},
	}
}

// reply is an answer with its body.
type reply struct {
	status int
	header http.Header
	text   string
	body   map[string]any // nil if it is not a JSON object
}

func (r reply) code() string { s, _ := r.body["code"].(string); return s }

// send sends a request; body may be nil, a string or a form.
func (w *world) send(method, path string, body any) reply {
	w.t.Helper()
	var reader io.Reader
	contentType := "application/json"
	switch b := body.(type) {
	case string:
		reader = strings.NewReader(b)
	case form:
		reader, contentType = b.encoded(w.t)
	}
	q, err := http.NewRequest(method, w.server.URL+path, reader)
	if err != nil {
		w.t.Fatal(err)
	}
	q.Header.Set("Authorization", "Bearer admin")
	q.Header.Set("Content-Type", contentType)
	response, err := w.server.Client().Do(q)
	if err != nil {
		w.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		w.t.Fatal(err)
	}
	r := reply{status: response.StatusCode, header: response.Header, text: string(text)}
	_ = json.Unmarshal(text, &r.body) // body stays nil if the answer is not an object
	return r
}

// form is an upload of a file.
type form struct {
	name    string
	content []byte
	disc    bool // a disc image for a VM instead of an image
}

func (f form) encoded(t testing.TB) (body io.Reader, contentType string) {
	var out bytes.Buffer
	m := multipart.NewWriter(&out)
	var err error
	if !f.disc {
		err = m.WriteField("imageReplication", "EAGER")
	}
	if err == nil {
		var part io.Writer
		if part, err = m.CreateFormFile("file", f.name); err == nil {
			_, err = part.Write(f.content)
		}
	}
	if err := errors.Join(err, m.Close()); err != nil {
		t.Fatal(err)
	}
	return &out, m.FormDataContentType()
}

// done sends a request that creates a task, and polls the task until it completes, like
// Photon's clients. It returns the id of the task's entity.
func (w *world) done(method, path string, body any) string {
	w.t.Helper()
	r := w.send(method, path, body)
	if r.body["kind"] != "task" {
		w.t.Fatalf("%s %s: got %d %s, want a task", method, path, r.status, r.text)
	}
	return w.finished(r)
}

func (w *world) finished(r reply) string {
	w.t.Helper()
	link, _ := r.body["selfLink"].(string)
	for end := time.Now().Add(time.Minute); time.Now().Before(end); {
		r = w.send("GET", link, nil)
		switch r.body["state"] {
		case "COMPLETED":
			return r.body["entity"].(map[string]any)["id"].(string)
		case "QUEUED", "STARTED":
			<-time.After(5 * time.Millisecond) // Photon's clients can only poll
			continue
		}
		break
	}
	w.t.Fatalf("task %s did not complete: %d %s", link, r.status, r.text)
	return ""
}

// fresh returns an unused name.
func (w *world) fresh() string {
	w.names++
	return fmt.Sprintf("n%d", w.names)
}

// The following methods create an object with a fresh name and return its id.

func (w *world) newTenant() string {
	return w.done("POST", "/tenants", fmt.Sprintf(`{"name":%q}`, w.fresh()))
}

func (w *world) newTicket(tenant string) (id, name string) {
	name = w.fresh()
	return w.done("POST", "/tenants/"+tenant+"/resource-tickets", fmt.Sprintf(
		`{"name":%q,"limits":[{"key":"vm.memory","value":4000,"unit":"GB"}]}`, name)), name
}

func (w *world) newProject() string {
	_, ticket := w.newTicket(w.tenant)
	return w.done("POST", "/tenants/"+w.tenant+"/projects", fmt.Sprintf(
		`{"name":%q,"resourceTicket":{"name":%q,"limits":[{"key":"subdivide.percent","value":50,"unit":"COUNT"}]}}`, w.fresh(), ticket))
}

func (w *world) newFlavor(kind string) string {
	cost := `[{"key":"vm.cpu","value":1,"unit":"COUNT"},{"key":"vm.memory","value":1,"unit":"GB"}]`
	if kind != "vm" {
		cost = fmt.Sprintf(`[{"key":"%s.cost","value":1,"unit":"COUNT"}]`, kind)
	}
	return w.done("POST", "/flavors", fmt.Sprintf(`{"name":%q,"kind":%q,"cost":%s}`, w.fresh(), kind, cost))
}

func (w *world) newZone() string {
	return w.done("POST", "/availabilityzones", fmt.Sprintf(`{"name":%q}`, w.fresh()))
}

func (w *world) newSubnet() string {
	return w.done("POST", "/subnets", fmt.Sprintf(`{"name":%q,"portGroups":["other"]}`, w.fresh()))
}

// hostSpec adds a simulated host and returns the spec that registers it.
func (w *world) hostSpec() string {
	address := w.fresh()
	w.fleet.AddHost(address, sim.DefaultFacts(512, 64*gib, 1<<50))
	return fmt.Sprintf(`{"address":%q,"username":"root","password":"x","usageTags":["CLOUD"],"metadata":{"rack":"1"}}`, address)
}

func (w *world) newHost() string {
	return w.done("POST", "/deployments/default/hosts", w.hostSpec())
}

func (w *world) newImage() string {
	return w.done("POST", "/images", form{w.fresh(), archivetest.Kubernetes(w.t, []byte("root file system")), false})
}

func (w *world) clusterSpec() string {
	return fmt.Sprintf(`{"name":%q,"type":"KUBERNETES","slaveCount":1}`, w.fresh())
}

func (w *world) newCluster() string {
	return w.done("POST", "/projects/"+w.project+"/clusters", w.clusterSpec())
}

func (w *world) vmSpec() string {
	return fmt.Sprintf(`{"name":%q,"kind":"vm","flavor":"vm","sourceImageId":%q,"networks":[%q],"attachedDisks":[{"name":"boot","kind":"ephemeral-disk","flavor":"disk","bootDisk":true}]}`,
		w.fresh(), w.image, w.subnet)
}

func (w *world) newVM() string { return w.done("POST", "/projects/"+w.project+"/vms", w.vmSpec()) }

func (w *world) diskSpec() string {
	return fmt.Sprintf(`{"name":%q,"kind":"persistent-disk","flavor":"disk","capacityGb":1}`, w.fresh())
}

func (w *world) newDisk() string {
	return w.done("POST", "/projects/"+w.project+"/disks", w.diskSpec())
}

// createAll creates one object of each noun.
func (w *world) createAll() {
	w.host = w.newHost()
	w.zone = w.newZone()
	w.image = w.newImage()
	w.done("POST", "/deployments/default/enable_cluster_type", fmt.Sprintf(`{"type":"KUBERNETES","imageId":%q}`, w.image))
	w.subnet = w.done("POST", "/networks", `{"name":"net","portGroups":["vmnet"],"privateIpCidr":"100.64.0.0/18","gateway":"100.64.0.1"}`)
	w.flavor = w.newFlavor("vm")
	w.tenant = w.newTenant()
	w.ticket, _ = w.newTicket(w.tenant)
	w.project = w.newProject()
	w.cluster = w.newCluster()
	w.done("POST", "/flavors", `{"name":"disk","kind":"ephemeral-disk","cost":[{"key":"ephemeral-disk.cost","value":1,"unit":"COUNT"}]}`)
	w.done("POST", "/flavors", `{"name":"disk","kind":"persistent-disk","cost":[{"key":"persistent-disk.cost","value":1,"unit":"COUNT"}]}`)
	w.done("POST", "/flavors", `{"name":"vm","kind":"vm","cost":[{"key":"vm.cpu","value":1,"unit":"COUNT"},{"key":"vm.memory","value":1,"unit":"GB"}]}`)
	w.vm, w.disk = w.newVM(), w.newDisk()
	w.datastore = w.first("/datastores")
	w.task = w.first("/tasks")
}

// first returns the id of the first object of a list.
func (w *world) first(path string) string {
	w.t.Helper()
	r := w.send("GET", path, nil)
	items, _ := r.body["items"].([]any)
	if len(items) == 0 {
		w.t.Fatalf("%s: got %d %s, want at least one object", path, r.status, r.text)
	}
	return items[0].(map[string]any)["id"].(string)
}
