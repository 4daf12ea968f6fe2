package installer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"

	"github.com/pleiad/pleiad/internal/rules/addon"
)

// cluster is an API server that stores objects by name, and refuses those that contain "invalid".
type cluster struct {
	mu      sync.Mutex
	objects map[string]string
}

func (c *cluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	body, _ := io.ReadAll(r.Body)
	switch name := path.Base(r.URL.Path); {
	case name == "v1" || name == "v2":
		var all []resource
		for _, kind := range []string{"ConfigMap", "Secret", "Deployment", "PersistentVolumeClaim"} {
			all = append(all, resource{strings.ToLower(kind) + "s", kind, true})
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"resources": all})
	case r.URL.Query().Has("labelSelector"): // the installer asks for the objects that a list omits
		items := slices.DeleteFunc(slices.Collect(maps.Values(c.objects)), func(o string) bool {
			return name != "configmaps" || !strings.Contains(o, inventoryLabel)
		})
		fmt.Fprintf(w, `{"items": [%s]}`, strings.Join(items, ","))
	case strings.Contains(string(body), "invalid"):
		http.Error(w, fmt.Sprintf(`{"message": %q}`, body), http.StatusUnprocessableEntity)
	case r.Method == http.MethodPatch:
		c.objects[name] = string(body)
		fmt.Fprint(w, c.objects[name])
	case c.objects[name] == "":
		http.NotFound(w, r)
	case r.Method == http.MethodDelete:
		delete(c.objects, name)
		fmt.Fprint(w, "{}")
	default:
		fmt.Fprint(w, c.objects[name])
	}
}

func (c *cluster) names() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return strings.Join(slices.Sorted(maps.Keys(c.objects)), " ")
}

var testAddOns = fstest.MapFS{
	"app/manifests/a.yaml.tmpl": {Data: []byte(`---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: a}}
--- # a comment
{apiVersion: v1, kind: Secret, metadata: {name: key, namespace: a, annotations: {pleiad.io/keep: "true"}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: config-{{.Values.version}}, namespace: a}}
---
{apiVersion: apps/v{{.Values.version}}, kind: Deployment, metadata: {name: web, namespace: a}, spec: {replicas: 2}}`)},
	"bad/manifests/a.yaml": {Data: []byte(`{apiVersion: v1, kind: ConfigMap, metadata: {name: first, namespace: a}}
---
{apiVersion: v1, kind: Secret, metadata: {name: second, namespace: a}, data: invalid}`)},
}

func TestLifecycle(t *testing.T) {
	c := &cluster{objects: map[string]string{}}
	server := httptest.NewServer(c)
	defer server.Close()
	// Each call runs on a new leader.
	apply := func(want string, requests ...addon.Request) map[string]addon.Status {
		t.Helper()
		dir := t.TempDir()
		in := Installer{API: newAPI(server.URL, nil), AddOns: testAddOns, RequestFile: filepath.Join(dir, "in"), ResultFile: filepath.Join(dir, "out")}
		if err := writeJSON(in.RequestFile, requests); err != nil {
			t.Fatal(err)
		}
		if err, fails := in.Apply(t.Context()), requests[0].Name == "bad"; (err != nil) != fails {
			t.Fatalf("got error %v, want one: %t", err, fails)
		}
		status, err := in.Status(t.Context())
		if err != nil || c.names() != want {
			t.Fatalf("got objects %q, %v, want %q", c.names(), err, want)
		}
		return status
	}
	app := func(version int, refresh int64) addon.Request {
		return addon.Request{Name: "app", Revision: "r", Refresh: refresh, Facts: &addon.Facts{Values: map[string]any{"version": version}}}
	}

	status := apply("config-1 data first key pleiad-add-on-app pleiad-add-on-bad web", addon.Request{Name: "bad", Facts: &addon.Facts{}}, app(1, 0))
	if got, want := fmt.Sprint(status), "map[app:{r  [Deployment a/web has 0 of 2 pods available] } bad:{ Secret a/second: Unprocessable Entity [] }]"; got != want {
		t.Errorf("got status %s, want %s", got, want)
	}
	const upgraded = "config-2 data key pleiad-add-on-app web"
	apply(upgraded, app(2, 0))
	apply(upgraded, addon.Request{Name: "app"})

	if err := newAPI(server.URL, nil).delete(t.Context(), ref{"apps/v2", "Deployment", "a", "web"}, ""); err != nil {
		t.Fatal(err)
	}
	apply(upgraded, app(2, 0))
	apply(upgraded, app(2, 1))
	apply("data key", addon.Request{Name: "app", Remove: true})
}

func TestProblem(t *testing.T) {
	for _, c := range []struct{ kind, condition, status, want string }{
		{"Deployment", "", `"observedGeneration":2,"replicas":1,"updatedReplicas":1,"availableReplicas":1`, ""},
		{"Deployment", "", `"observedGeneration":1,"replicas":1,"updatedReplicas":1,"availableReplicas":1`, "is being updated"},
		{"Deployment", "", `"observedGeneration":2,"replicas":2,"updatedReplicas":1,"availableReplicas":1`, "is being updated"},
		{"DaemonSet", "", `"desiredNumberScheduled":3,"numberAvailable":2`, "has 2 of 3 pods available"},
		{"Gateway", "Up", `"conditions":[{"type":"Up","status":"True"}]`, ""},
		{"Gateway", "Up", `"conditions":[{"type":"Up","status":"False","message":"why"}]`, "is not Up: why"},
		{"Gateway", "Up", `"conditions":[{"type":"Other","status":"True"}]`, "is not Up"},
	} {
		var s state
		err := json.Unmarshal([]byte(`{"metadata":{"generation":2},"spec":{"replicas":1},"status":{`+c.status+`}}`), &s)
		if got := (check{ref{Kind: c.kind}, c.condition}).problem(s); err != nil || got != c.want {
			t.Errorf("%s: got %q, %v, want %q", c.status, got, err, c.want)
		}
	}
}

func TestDefaultAddOnsRender(t *testing.T) {
	addOns := os.DirFS("../../../nodeimage/kubernetes/addons")
	for name, set := range map[string]map[string]string{
		"load-balancer": {"bgpPeers": "4200000000@192.0.2.1,1@192.0.2.255"}, "ingress": {"redirectToHTTPS": "true"}, "metrics": nil,
	} {
		text, readErr := fs.ReadFile(addOns, name+"/addon.yaml")
		a, parseErr := addon.Parse(name, text)
		values, err := addon.Values(&a, set)
		if err := cmp.Or(readErr, parseErr, err); err != nil {
			t.Fatal(err)
		}
		facts := addon.Facts{Values: values, Addresses: []string{"192.0.2.9"}, Certificates: map[string]addon.Certificate{}}
		for _, c := range a.Certificates {
			facts.Certificates[c.Name] = addon.Certificate{Certificate: "a\nb\n", Key: "c\nd\n"}
		}
		if objects, err := render(addOns, name, facts); err != nil || len(checksOf(objects)) != 2 {
			t.Errorf("%s: got checks %v, %v, want 2", name, checksOf(objects), err)
		}
	}
}

func TestIngressTimeouts(t *testing.T) {
	addOns := os.DirFS("../../../nodeimage/kubernetes/addons")
	a := must(addon.Parse("ingress", must(fs.ReadFile(addOns, "ingress/addon.yaml"))))
	values := must(addon.Values(&a, map[string]string{"responseTimeoutSeconds": "30"}))
	objects := must(render(addOns, "ingress", addon.Facts{Values: values, Addresses: []string{"192.0.2.9"}, Certificates: map[string]addon.Certificate{"default": {}}}))
	for _, want := range []string{
		"web.transport.respondingTimeouts.readTimeout=600s", "websecure.transport.respondingTimeouts.readTimeout=600s",
		"writeTimeout=0s", "idleTimeout=180s", "responseHeaderTimeout=30s",
	} {
		if got := string(objects[len(objects)-1].content); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s in it", got, want)
		}
	}
	for name, value := range map[string]string{"readTimeoutSeconds": "-1", "writeTimeoutSeconds": "5m", "idleTimeoutSeconds": "0"} {
		if _, err := addon.Values(&a, map[string]string{name: value}); err == nil {
			t.Errorf("got no error for %s=%s, want one", name, value)
		}
	}
}

func TestClaimKeepsClassAndSize(t *testing.T) {
	claim := func(class, size string) string {
		return fmt.Sprintf(`{"spec":{"resources":{"requests":{"storage":%q}},"storageClassName":%s}}`, size, class)
	}
	wanted := claim(`"pleiad"`, "10Gi")
	for existing, want := range map[string]string{
		"":                       wanted,
		claim("null", "10Gi"):    wanted,
		claim(`"pleiad"`, "10G"): wanted,
		claim(`"pleiad"`, "1Ti"): claim(`"pleiad"`, "1Ti"),
		claim(`"gold"`, "512Mi"): claim(`"gold"`, "10Gi"),
	} {
		c := &cluster{objects: map[string]string{"data": existing}}
		server := httptest.NewServer(c)
		content, err := newAPI(server.URL, nil).adaptClaim(t.Context(), object{ref: ref{"v1", "PersistentVolumeClaim", "a", "data"}, content: []byte(wanted)})
		server.Close()
		if got := string(content); err != nil || got != want {
			t.Errorf("with %s: got %s, %v, want %s", existing, got, err, want)
		}
	}
}

func TestMonitoringStoreLeavesRoomForMetrics(t *testing.T) {
	text, err := os.ReadFile("../../../nodeimage/kubernetes/addons/monitoring-store/manifests/30-store.yaml.tmpl")
	if err != nil {
		t.Fatal(err)
	}
	for size, want := range map[int64]string{1: "512MiB", 5: "2560MiB", 10: "5GiB"} {
		values := map[string]any{"sizeGb": size, "logsGb": int64(5), "retentionDays": int64(7), "alertmanager": ""}
		manifest, executeErr := execute("store", text, addon.Facts{Values: values, Addresses: []string{"192.0.2.9"}})
		objects, parseErr := parse(manifest)
		if err := cmp.Or(executeErr, parseErr); err != nil {
			t.Fatal(err)
		}
		if got := string(objects[1].content); !strings.Contains(got, `"-retention.maxDiskSpaceUsageBytes=`+want+`"`) {
			t.Errorf("with %d GB: got %s, want a limit of %s for logs", size, got, want)
		}
	}
}
