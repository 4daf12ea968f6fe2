package photon

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"mime/multipart"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/libvirt"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/internal/server/localserver"
	"github.com/pleiad/pleiad/kinds"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// password has characters that 0.9.1 does not escape.
const password = "50%+more&then=some"

// lab is a server with the drivers of the real program, and an ESXi host that is not registered.
type lab struct {
	t          *testing.T
	url, dir   string
	token      string // that requests are sent with
	client     *http.Client
	esxi       *vspheretest.Server
	controller *control.Controller
}

func newLab(t *testing.T) *lab {
	t.Parallel()
	l := &lab{t: t, dir: filepath.Join(t.TempDir(), "data")}
	ctx, stop := context.WithCancel(context.Background())
	g := &guests{life: ctx, stops: map[string]func(){}}
	g.nodes.Dial = func(context.Context) (simnode.Controller, error) { return withJoinTokens{l.controller.Nodes}, nil }
	var err error
	l.esxi, err = vspheretest.Start(vspheretest.Options{ESXi: true, Datastores: 2, Guests: g})
	l.check(err)
	ready, stopped := make(chan string, 1), make(chan error, 1)
	go func() {
		stopped <- server.Run(ctx, server.Options{
			DataDir: l.dir, Listen: "127.0.0.1:0", Advertise: []string{"127.0.0.1"}, UnsafeNoFsync: true,
			Logger:     slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError})),
			Kinds:      kind.NewRegistry(kubernetes.Kind{}, kinds.Swarm()),
			Connectors: hypervisor.Connectors{"libvirt": libvirt.Connector{}, "lxd": lxd.Connector{}, "vsphere": &vsphere.Connector{}},
			Started:    func(c *control.Controller) { l.controller = c },
			Ready:      func(address, _ string) { ready <- address },
		})
		close(ready)
	}()
	t.Cleanup(func() {
		stop()
		if err := <-stopped; err != nil {
			t.Errorf("the server stopped with %v", err)
		}
		l.esxi.Close()
		g.agents.Wait()
	})
	address, ok := <-ready
	if !ok {
		t.FailNow()
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(l.read(localserver.CertificateFile))
	l.client = &http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	l.url, l.token = "https://"+address, strings.TrimSpace(string(l.read("admin.token")))
	return l
}

func (l *lab) check(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *lab) read(name string) []byte {
	content, err := os.ReadFile(filepath.Join(l.dir, name))
	l.check(err)
	return content
}

// withJoinTokens adds to the reports of simulated nodes what the leader of a swarm prints.
type withJoinTokens struct{ simnode.Controller }

func (c withJoinTokens) Report(ctx context.Context, id string, r plan.Report) error {
	token := "SWMTKN-1-" + strings.Repeat("a", 50) + "-" + strings.Repeat("b", 25)
	r.Results = slices.Clone(r.Results)
	for i, step := range r.Results {
		if step.ID == "tokens" {
			r.Results[i].Output = token + "\n" + token
		}
	}
	return c.Controller.Report(ctx, id, r)
}

// guests runs a simulated agent in each VM that is powered on.
type guests struct {
	life   context.Context
	nodes  simnode.Nodes
	agents sync.WaitGroup

	mu    sync.Mutex
	stops map[string]func()
}

func (g *guests) PowerOn(vm vspheretest.VM) ([]string, error) {
	ctx, stop := context.WithCancel(g.life)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.stops[vm.ID] = stop
	g.agents.Go(func() { g.nodes.Run(ctx, "", hypervisor.VMSpec{UserData: vm.UserData}) })
	return nil, nil
}

func (g *guests) PowerOff(vm vspheretest.VM) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if stop := g.stops[vm.ID]; stop != nil {
		stop()
	}
	return nil
}

func (g *guests) Suspend(vm vspheretest.VM) error  { return g.PowerOff(vm) }
func (g *guests) Destroy(vm vspheretest.VM) error  { return g.PowerOff(vm) }
func (g *guests) ChangeDisks(vspheretest.VM) error { return nil }

// reply is the status of an answer, a space, and its body.
type reply string

// field returns the first string with a name.
func (r reply) field(name string) string {
	found := regexp.MustCompile(`"` + name + `":"([^"]*)"`).FindStringSubmatch(string(r))
	if found == nil {
		return ""
	}
	return found[1]
}

// send sends a request such as "POST /tenants", whose body is JSON unless it is a form.
func (l *lab) send(request, format string, args ...any) reply {
	l.t.Helper()
	contentType := "application/json"
	if strings.HasPrefix(format, "grant_type=") {
		contentType = "application/x-www-form-urlencoded"
	}
	return l.sendAs(request, contentType, strings.NewReader(fmt.Sprintf(format, args...)))
}

func (l *lab) sendAs(request, contentType string, body io.Reader) reply {
	l.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	q, err := http.NewRequestWithContext(l.t.Context(), method, l.url+path, body)
	l.check(err)
	q.Header.Set("Authorization", "Bearer "+l.token)
	q.Header.Set("Content-Type", contentType)
	response, err := l.client.Do(q)
	l.check(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	l.check(err)
	return reply(fmt.Sprintf("%d %s", response.StatusCode, text))
}

// want checks that a reply contains each text, or does not contain it if the text starts with "!".
func (l *lab) want(r reply, texts ...string) {
	l.t.Helper()
	for _, text := range texts {
		if part, not := strings.CutPrefix(text, "!"); strings.Contains(string(r), part) == not {
			l.t.Errorf("got %s, want %s", r, text)
		}
	}
}

// task is what Photon's clients read of a task.
type task struct {
	SelfLink, State string
	Entity          struct{ ID string }
}

// follow polls a task until it ends, like Photon's clients.
func (l *lab) follow(r reply) (reply, task) {
	l.t.Helper()
	for deadline := time.Now().Add(time.Minute); ; <-time.After(20 * time.Millisecond) {
		var t task
		if err := json.Unmarshal([]byte(r[4:]), &t); err != nil || t.SelfLink == "" || time.Now().After(deadline) {
			l.t.Fatalf("got %s, want a task that ends", r)
		}
		if r = l.send("GET "+t.SelfLink, ""); t.State == "COMPLETED" || t.State == "ERROR" {
			return r, t
		}
	}
}

// done waits for a task to complete, and returns the id of its entity.
func (l *lab) done(r reply) string {
	l.t.Helper()
	r, t := l.follow(r)
	if t.State != "COMPLETED" {
		l.t.Fatalf("got %s, want a completed task", r)
	}
	return t.Entity.ID
}

// hostRequest is the body of "host create".
func (l *lab) hostRequest(metadata string) string {
	return fmt.Sprintf(`{"username":%q,"password":%q,"metadata":{%s},"address":%q,"usageTags":["CLOUD"]}`,
		vspheretest.Username, vspheretest.Password, metadata, l.esxi.Address())
}

// confirmed is the metadata with which an operator confirms the host's certificate.
func (l *lab) confirmed() string { return fmt.Sprintf(`"fingerprint":%q`, l.esxi.Fingerprint()) }

// nodeImage returns a node image for vSphere.
func (l *lab) nodeImage(clusterType string) []byte {
	m := archivetest.Manifest(archivetest.Version)
	if clusterType != m.Kind {
		m.Kind, m.Version, m.Images = clusterType, "v28.0.0", nil
	}
	content := vspheretest.OVA(true)
	payload, err := archive.DescribeReader(bytes.NewReader(content), "payloads/node.ova", archive.OVA)
	l.check(err)
	r, err := archive.Wrap(m, payload, bytes.NewReader(content))
	l.check(err)
	file, err := io.ReadAll(r)
	l.check(err)
	return file
}

// upload is "image create".
func (l *lab) upload(name string, content []byte) (id string) {
	l.t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	l.check(form.WriteField("ImageReplication", "EAGER"))
	part, err := form.CreateFormFile("file", name)
	l.check(err)
	_, err = part.Write(content)
	l.check(err)
	l.check(form.Close())
	return l.done(l.sendAs("POST /images", form.FormDataContentType(), &body))
}

// newProject creates a tenant, a resource ticket and a project, which every client needs for a cluster.
func (l *lab) newProject() (id string) {
	l.t.Helper()
	tenant := "/tenants/" + l.done(l.send("POST /tenants", `{"name":"lab"}`))
	l.done(l.send("POST "+tenant+"/resource-tickets", `{"name":"gold","limits":[{"unit":"COUNT","value":100,"key":"vm"}]}`))
	return l.done(l.send("POST "+tenant+"/projects", `{"resourceTicket":{"name":"gold","limits":[{"unit":"COUNT","value":100,"key":"subdivide.percent"}]},"name":"web"}`))
}

// newUser creates a user with a role on an object, such as "projects/ID".
func (l *lab) newUser(name, role, object string) {
	l.t.Helper()
	l.done(l.send("POST /v1/users", `{"name":%q,"password":%q}`, name, password))
	l.done(l.send("PATCH /v1/"+object+"/iam", `{"principal":%q,"action":"ADD","role":%q}`, name, role))
}

// logIn is "target login" of 0.9.1.
func (l *lab) logIn(name string) reply {
	l.t.Helper()
	r := l.send("POST /openidconnect/token", "grant_type=password&username=%s&password=%s&scope=openid offline_access rs_esxcloud at_groups", name, password)
	if l.token = r.field("access_token"); l.token == "" {
		l.t.Fatalf("got %s, want a token", r)
	}
	return r
}
