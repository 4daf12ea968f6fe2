package installer

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/pleiad/pleiad/internal/rules/addon"
)

const (
	shopDefinition = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: carts.NAME.example.com}
spec:
  group: NAME.example.com
  scope: Namespaced
  names: {kind: Cart, plural: carts}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]`
	shopDeployment = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: NAME, annotations: {pleiad.io/fixed-replicas: "{{.Values.fixed}}"}}
spec:
  replicas: {{.Values.replicas}}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: shop, resources: {requests: {cpu: 10m}}}]}`
	shopOthers = `
{apiVersion: v1, kind: Namespace, metadata: {name: NAME, labels: {trusted: "yes"}}}
---
{apiVersion: v1, kind: Service, metadata: {name: web, namespace: NAME}, spec: {ports: [{name: http, port: 80}]}}
---
{apiVersion: v1, kind: Secret, metadata: {name: key, namespace: NAME}, stringData: {key: a}}
---
{apiVersion: NAME.example.com/v1, kind: Cart, metadata: {name: first, namespace: NAME}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: NAME, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: example.com/shop`
)

// shop is an add-on whose objects have names that no other test uses.
type shop struct {
	user
	server *apiServer
	in     *Installer
	name   string
	facts  addon.Facts

	namespace, definition, deployment, service, secret, class ref
}

func newShop(t *testing.T, server *apiServer, name string) *shop {
	dir := t.TempDir()
	s := &shop{
		user: user{t, server.connect()}, server: server, name: name, facts: addon.Facts{Values: map[string]any{"replicas": 2, "fixed": "false"}},
		in:         &Installer{Patience: time.Minute, RequestFile: filepath.Join(dir, "in"), ResultFile: filepath.Join(dir, "out")},
		namespace:  ref{"v1", "Namespace", "", name},
		definition: ref{"apiextensions.k8s.io/v1", "CustomResourceDefinition", "", "carts." + name + ".example.com"},
		deployment: ref{"apps/v1", "Deployment", name, "web"},
		service:    ref{"v1", "Service", name, "web"},
		secret:     ref{"v1", "Secret", name, "key"},
		class:      ref{"storage.k8s.io/v1", "StorageClass", "", name},
	}
	manifests := s.named(strings.Join([]string{shopDefinition, shopOthers, shopDeployment}, "\n---"))
	s.in.AddOns = fstest.MapFS{name + "/manifests/all.yaml.tmpl": {Data: []byte(manifests)}}
	return s
}

func (s *shop) named(manifests string) string { return strings.ReplaceAll(manifests, "NAME", s.name) }

func (s *shop) run(r addon.Request) addon.Status {
	s.t.Helper()
	if err := writeJSON(s.in.RequestFile, []addon.Request{r}); err != nil {
		s.t.Fatal(err)
	}
	s.in.API = s.server.connect()
	if err := s.in.Apply(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
	status := s.status()
	if status.Drift != "" {
		s.t.Errorf("got drift %q right after a run, want none", status.Drift)
	}
	return status
}

func (s *shop) install() {
	s.t.Helper()
	if got := s.run(addon.Request{Name: s.name, Facts: &s.facts}).Error; got != "" {
		s.t.Fatalf("got error %q, want none", got)
	}
}

func (s *shop) disable() {
	s.t.Helper()
	s.run(addon.Request{Name: s.name, Remove: true})
}

// refuse expects an error that contains want, and no writes.
func (s *shop) refuse(want string) {
	s.t.Helper()
	before := s.server.writes.Load()
	got := s.run(addon.Request{Name: s.name, Facts: &s.facts}).Error
	if writes := s.server.writes.Load() - before; !strings.Contains(got, want) || writes != 0 {
		s.t.Errorf("got error %q after %d writes, want %q after none", got, writes, want)
	}
}

func (s *shop) status() addon.Status {
	s.t.Helper()
	before := s.server.writes.Load()
	s.in.API = s.server.connect()
	all, err := s.in.Status(s.t.Context())
	if writes := s.server.writes.Load() - before; err != nil || writes != 0 {
		s.t.Fatalf("status: got %v after %d writes, want no error and no writes", err, writes)
	}
	return all[s.name]
}

// mend expects drift that contains want, and installs the add-on.
func (s *shop) mend(want string) (drift string) {
	s.t.Helper()
	drift = s.status().Drift
	if again := s.status().Drift; !strings.Contains(drift, want) || again != drift {
		s.t.Errorf("got drift %q and then %q, want %q in both", drift, again, want)
	}
	s.install()
	return drift
}

// installAsOlder does what the installers before the marks did.
func (s *shop) installAsOlder() {
	s.t.Helper()
	objects := must(render(s.in.AddOns, s.name, s.facts))
	var inv inventory
	for _, o := range objects {
		if !o.kept() {
			inv.Objects = append(inv.Objects, o.ref)
		}
	}
	record := fmt.Appendf(nil, `{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": %q, "labels": {%q: %q}}, "data": {"inventory": %q}}`,
		inventoryRef(s.name).Name, inventoryLabel, s.name, must(json.Marshal(inv)))
	for _, o := range append([]object{{ref: inventoryRef(s.name), content: record}}, objects...) {
		s.request(http.MethodPatch, s.path(o.ref)+"?force=true&fieldManager=pleiad-addons", "application/apply-patch+yaml", string(o.content))
	}
}

const (
	usersService = `{apiVersion: v1, kind: Service, metadata: {name: web, namespace: NAME}, spec: {ports: [{name: mine, port: 81}]}}`
	isDefault    = "storageclass.kubernetes.io/is-default-class"
)

func TestOnAPIServer(t *testing.T) {
	server := startAPIServer(t)
	for i, c := range []struct {
		name string
		test func(*shop)
	}{
		{"a user's metrics-server", testUsersMetricsServer},
		{"a recreated object", testRecreatedObject},
		{"a name that is taken during a run", testRace},
		{"a user's namespace", testUsersNamespace},
		{"a user's definition", testUsersDefinition},
		{"an older installer", testOlderInstaller},
		{"mishaps", testMishaps},
		{"users' fields", testUsersFields},
		{"fixed replicas", testFixedReplicas},
		{"a user's default class", testUsersDefaultClass},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newShop(t, server, fmt.Sprint("shop", i))
			c.test(s)
			s.disable()
			s.expect("missing", inventoryRef(s.name))
		})
	}
}

func testUsersMetricsServer(s *shop) {
	s.name, s.in.AddOns = "metrics", os.DirFS("../../../nodeimage/kubernetes/addons")
	s.facts = addon.Facts{Values: map[string]any{"intervalSeconds": 15}, Certificates: map[string]addon.Certificate{"serving": {Certificate: "a", Key: "b"}}}
	s.create(strings.NewReplacer("name: web, namespace: NAME", "name: metrics-server, namespace: kube-system", "{{.Values.replicas}}", "1").
		Replace(shopDeployment + "\n---\n" + usersService))
	deployment, service := ref{"apps/v1", "Deployment", "kube-system", "metrics-server"}, ref{"v1", "Service", "kube-system", "metrics-server"}
	deploymentBefore, serviceBefore := s.read(deployment), s.read(service)
	const want = "delete or rename Service kube-system/metrics-server, Deployment kube-system/metrics-server"
	s.refuse(want)
	s.disable()
	s.expect(deploymentBefore, deployment)
	s.expect(serviceBefore, service)

	s.refuse(want)
	s.delete(deployment)
	s.delete(service)
	s.mend("Deployment kube-system/metrics-server may no longer be in the way")
	s.expect(`"metrics"`, deployment, "metadata", "labels", ownerLabel)
	s.disable()
	s.expect("missing", deployment)
}

func testRecreatedObject(s *shop) {
	s.install()
	s.delete(s.service)
	s.create(s.named(usersService))
	before := s.read(s.service)
	s.refuse("delete or rename " + s.service.String())
	s.disable()
	s.expect(before, s.service)
	s.expect("missing", s.deployment)
}

func testRace(s *shop) {
	s.install()
	ctx := s.t.Context()
	own := must(s.api.find(ctx, s.service))
	s.delete(s.service)
	s.create(s.named(usersService))
	before := s.read(s.service)
	for _, seen := range []*live{nil, own} {
		if _, err := s.api.applyOver(ctx, s.service, document{"apiVersion": "v1", "kind": "Service", "metadata": map[string]any{"name": "web"}}, seen); err == nil {
			s.t.Error("got no error for a write over another object, want one")
		}
	}
	if err := s.api.delete(ctx, s.service, own.Metadata.UID); err != nil {
		s.t.Error(err)
	}
	s.expect(before, s.service)
}

func testUsersNamespace(s *shop) {
	s.create(s.named(`{apiVersion: v1, kind: Namespace, metadata: {name: NAME}}`))
	s.refuse(fmt.Sprintf("label %s with trusted=yes", s.namespace))
	s.patch(s.namespace, `metadata: {labels: {trusted: "yes"}}`)
	before := s.read(s.namespace)
	s.mend(s.namespace.String())
	s.disable()
	s.expect(before, s.namespace)
}

func testUsersDefinition(s *shop) {
	const versions = `spec: {versions: [
  {name: v1, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}},
  {name: v2, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}`
	awaitVersion := func(version string) { s.path(ref{s.name + ".example.com/" + version, "Cart", s.name, "first"}) }
	s.create(strings.Replace(s.named(shopDefinition), "name: v1", "name: v2", 1))
	s.refuse(fmt.Sprintf("upgrade %s to serve %s.example.com/v1", s.definition, s.name))
	s.patch(s.definition, versions)
	awaitVersion("v1")
	s.mend(s.definition.String())
	s.expect("null", s.definition, "metadata", "labels")

	// The add-on replaces a definition that the user has deleted, and the user upgrades that one.
	s.delete(s.definition)
	await(s.t, func() error {
		if s.read(s.definition) != "missing" {
			return fmt.Errorf("%s still exists", s.definition)
		}
		return nil
	})
	s.mend(s.definition.String() + " is missing")
	s.patch(s.definition, versions)
	if got := s.status().Drift; got != "" {
		s.t.Errorf("got drift %q for an upgraded definition, want none", got)
	}
	s.run(addon.Request{Name: s.name, Facts: &s.facts, Refresh: 1})
	s.disable()
	s.expect(`"v2"`, s.definition, "spec", "versions", 1, "name")
}

func testOlderInstaller(s *shop) {
	s.installAsOlder()
	s.scale(s.deployment, 5)
	uid, template := s.read(s.deployment, "metadata", "uid"), s.read(s.deployment, "spec", "template")
	s.install()
	for _, r := range []ref{s.namespace, s.definition, s.deployment, s.secret} {
		s.expect(`"`+s.name+`"`, r, "metadata", "labels", ownerLabel)
	}
	s.expect(uid, s.deployment, "metadata", "uid")
	s.expect(template, s.deployment, "spec", "template")
	s.expect("5", s.deployment, "spec", "replicas")
	s.expect(`{"key":"YQ=="}`, s.secret, "data")
	s.disable()

	s.installAsOlder()
	s.delete(s.service)
	s.create(s.named(usersService))
	s.disable()
	s.expect("missing", s.deployment)
	s.expect(`"mine"`, s.service, "spec", "ports", 0, "name")
}

func TestObjectThatAnOlderInstallerOverwrote(t *testing.T) {
	r, installed := ref{"v1", "Service", "a", "web"}, time.Unix(1000, 0)
	w := owner{"shop", inventory{Objects: []ref{r}, created: installed}}
	var l live
	l.Metadata.ManagedFields = []managedFields{{Manager: fieldManager, FieldsV1: map[string]any{}}, {Manager: "kubectl"}}
	for age, want := range map[time.Duration]bool{time.Second: false, 0: true} {
		l.Metadata.CreationTimestamp = installed.Add(-age)
		if got := w.owns(r, &l); got != want {
			t.Errorf("created %s before the inventory: got %t, want %t", age, got, want)
		}
	}
}
