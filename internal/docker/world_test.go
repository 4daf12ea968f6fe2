package docker

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/moby/moby/api/types/image"
	"github.com/opencontainers/go-digest"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/docker/imagecache"
	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node"
	"github.com/pleiad/pleiad/internal/node/call"
	"github.com/pleiad/pleiad/internal/store"
)

const imageID = "sha256:1111111111111111111111111111111111111111111111111111111111111111"

// world is a real controller with simulated hosts and agents. One fake Engine answers for all machines.
type world struct {
	*controltest.World
	t      *testing.T
	server *controltest.Server
	engine *httptest.Server
	images *imagecache.Cache
	*Endpoint

	// answers override those of the Engine, by pattern.
	answers sync.Map
	// silent machines do not answer calls.
	silent atomic.Bool
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	w := &world{World: controltest.New(t, nil), t: t, images: &imagecache.Cache{Dir: t.TempDir(), Limit: 1 << 20}}
	w.engine = httptest.NewServer(w.fakeEngine())
	t.Cleanup(w.engine.Close)
	w.start()
	w.SetUp(w.server, controltest.Memory(3), "h1", "h2")
	swarm := controltest.KindImage(t, "SWARM", "v26.1.5", controltest.Queue, "QUEUE\n", "SWARM\n", "consumer", "worker")
	w.Done(w.server.Images.CreateImage(t.Context(), "swarm", "EAGER", swarm))
	if _, err := w.nodeImage(); err != nil {
		t.Fatal(err)
	}
	err := w.images.Add(w.Project, image.InspectResponse{ID: imageID, RepoTags: []string{"app:latest"}}, func(io.Writer) error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func (w *world) start() {
	config := w.Config("a")
	config.SoloRoles = []kind.SoloRole{spec.Role}
	c := control.New(config)
	c.Solo.Call = w.call
	w.Endpoint = New(c, w.images)
	w.t.Cleanup(w.engines.CloseIdleConnections)
	w.server = controltest.Run(c)
	w.World.Serve(w.server)
}

// call connects to the fake Engine, or runs a program that succeeds.
func (w *world) call(context.Context, *model.VM) (*call.Conn, error) {
	if w.silent.Load() {
		return nil, model.Errorf(model.CodeNodeNotReporting, "silence")
	}
	near, far := net.Pipe()
	go func() {
		conn := call.NewConn(far)
		first, err := conn.Receive()
		asked := call.Request{Address: w.engine.Listener.Addr().String()}
		if err != nil || first.Request.Address == "" {
			asked = call.Request{Argv: []string{"true"}}
		}
		node.ServeRequest(w.t.Context(), conn, asked, new(net.Dialer).DialContext)
	}()
	return call.NewConn(near), nil
}

func (w *world) fakeEngine() http.Handler {
	mux := http.NewServeMux()
	idOf := func(r *http.Request) string { return digest.FromString(r.Host).Encoded() }
	for pattern, body := range map[string]string{
		"POST /images/load": "", "POST /containers/create": `{"Id":"ID"}`, "GET /containers/json": `[{"Id":"ID","State":"running"}]`,
		"GET /containers/{id}/json": `{"State":{"Running":false}}`, "POST /containers/{id}/start": "", "DELETE /containers/{id}": "",
		"POST /images/create": `{"status":"done"}`, "GET /images/json": `[{"Id":"ID"}]`, "GET /images/{id}/get": strings.Repeat("x", 2<<20),
		"GET /images/{id}/json": `{"Id":"sha256:ID"}`, "POST /containers/{id}/stop": "", "POST /containers/{id}/wait": "",
	} {
		mux.HandleFunc(pattern, func(out http.ResponseWriter, r *http.Request) {
			if other, found := w.answers.Load(pattern); found {
				other.(http.HandlerFunc)(out, r)
				return
			}
			_, _ = io.WriteString(out, strings.ReplaceAll(body, "ID", idOf(r)))
		})
	}
	return http.StripPrefix("/v"+apiVersion(newestMinor), mux)
}

func (w *world) override(pattern string, h http.HandlerFunc) { w.answers.Store(pattern, h) }

// duplex is a recorder that lets a handler read while it writes, as a connection does.
type duplex struct{ *httptest.ResponseRecorder }

func (duplex) EnableFullDuplex() error { return nil }

func (w *world) send(ctx context.Context, line, body string) *httptest.ResponseRecorder {
	method, target, _ := strings.Cut(line, " ")
	out := httptest.NewRecorder()
	if err := w.Endpoint.Serve(duplex{out}, httptest.NewRequestWithContext(ctx, method, target, strings.NewReader(body)), w.Project, func(string) {}); err != nil {
		WriteError(out, model.AsError(err))
	}
	return out
}

// expect sends a request whose answer must have a status and contain a text.
func (w *world) expect(line, body string, status int, text string) {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), 4*controltest.Timeout)
	defer cancel()
	if got := w.send(ctx, line, body); got.Code != status || !strings.Contains(got.Body.String(), text) {
		w.t.Fatalf("%s: got %d %s, want %d with %q", line, got.Code, got.Body, status, text)
	}
}

// create returns the machine of a new container.
func (w *world) create(name, hostConfig string) *model.VM {
	w.t.Helper()
	w.expect("POST /containers/create?name="+name, `{"Image":"app","HostConfig":{`+hostConfig+`}}`, http.StatusCreated, "")
	v, err := store.VMs.Get(w.Store, named(w.Store, containers, w.Project, name).MachineID)
	if err != nil {
		w.t.Fatal(err)
	}
	return v
}

// awaitNothing waits until the project has no machine and no record of one, and checks the ledgers.
func (w *world) awaitNothing() {
	w.t.Helper()
	controltest.Await(w.World, store.VMs, "the machines to be gone", func() bool { return len(inProject(w.Store, store.VMs, w.Project)) == 0 })
	controltest.Await(w.World, containers, "the records to be gone", func() bool { return len(inProject(w.Store, containers, w.Project)) == 0 })
	w.Audit()
}
