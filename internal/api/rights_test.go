package api

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Who may use a route, as lists of the callers in newSociety.
const (
	anyone       = "anyone"
	allUsers     = "all users"
	nodesOnly    = "nodes"
	machinesOnly = nodesOnly // no user gets in either
	replicasOnly = "replicas"
	addOnsOnly   = "add-ons"

	admins         = " system-administrator system-group"
	operators      = admins + " system-operator"
	auditors       = admins + " system-auditor"
	staff          = operators + auditors
	tenantOwners   = admins + " tenant-owner tenant-group"
	tenantReaders  = staff + tenantOwners + " tenant-contributor tenant-viewer"
	projectOwners  = tenantOwners + " project-owner"
	projectWriters = projectOwners + " tenant-contributor project-contributor project-group"
	projectReaders = tenantReaders + projectWriters + " project-viewer"
	clusterOwners  = projectOwners + " cluster-owner"
	clusterWriters = projectWriters + " cluster-owner cluster-contributor"
	clusterUsers   = clusterWriters + " tenant-viewer project-viewer cluster-viewer"
	clusterReaders = projectReaders + clusterWriters + " cluster-viewer"
	vmOwners       = clusterOwners + " vm-owner" // the VM is a node of the cluster
	vmWriters      = clusterWriters + " vm-owner vm-contributor"
	vmReaders      = clusterReaders + vmWriters + " vm-viewer"
)

// unlimited returns a handler whose rate limits never apply.
func unlimited(c Config) http.Handler {
	s, now := newServer(c), time.Now()
	s.limits.now = func() time.Time {
		now = now.Add(time.Minute)
		return now
	}
	return s.handler()
}

// namedTokens takes a token for the name of a user, who is in a group of the same name.
type namedTokens struct{ fakeTokens }

func (n namedTokens) Authenticate(ctx context.Context, token string) (model.Caller, error) {
	if !strings.Contains(token, "-") {
		return n.fakeTokens.Authenticate(ctx, token)
	}
	return model.Caller{Subject: token, Groups: []string{policy.Group("corp", token)}, TokenID: "id-" + token}, nil
}

// society is a server with two tenants, and a caller for each role on each scope. The ids of
// the second tenant's objects and the names of its callers start with "zforeign".
type society struct {
	// prefer is sent with each request.
	prefer  string
	handler http.Handler
	callers []string
	ops     *calls
	audit   []model.AuditEntry
	// auditError makes the audit log fail.
	auditError error
	route      string // of the last request
}

func add[T any](c *Config, n *noun[T], id string, v T) {
	*n.head(&v).id = id
	c.Overrides = slices.Insert(c.Overrides, 0, ReadFrom(memory[T]{items: append(itemsOf(*c, n), &v), id: n.id}))
}

func newSociety() *society {
	s := &society{ops: &calls{watch: completedTask}, callers: []string{"no-role", "system-group", "tenant-group", "project-group"}}
	c := newConfig(context.Background(), s.ops, &fakeNodes{}, io.Discard)
	c.Logger, c.Authenticator = nil, namedTokens{fakeTokens{s.ops}}
	c.Audit = s
	c.Current = func(ctx context.Context) error {
		s.route = noteOf(ctx).route.pattern
		return nil
	}
	bind := func(scope string, roles ...model.Role) (all []model.RoleBinding) {
		if roles == nil {
			roles = policy.Roles("")
		}
		for _, role := range roles {
			s.callers = append(s.callers, scope+"-"+string(role))
			all = append(all, policy.Bind(scope+"-"+string(role), role))
		}
		return all
	}
	d, tenant, project := itemsOf(c, deployments)[0], itemsOf(c, tenants)[0], itemsOf(c, projects)[0]
	d.RoleBindings, d.Auth.SecurityGroups = bind("system", policy.Roles(policy.System)...), []string{`corp\system-group`}
	tenant.RoleBindings, tenant.SecurityGroups = bind("tenant"), []model.SecurityGroup{{Name: `corp\tenant-group`}}
	project.RoleBindings, project.SecurityGroups = bind("project"), []model.SecurityGroup{{Name: `corp\project-group`}}
	tenant.Name, project.Name = "acme", "web"
	itemsOf(c, clusters)[0].RoleBindings, itemsOf(c, vms)[0].RoleBindings = bind("cluster"), bind("vm")
	add(&c, projects, "sibling", model.Project{TenantID: "tenant", RoleBindings: bind("sibling", model.RoleOwner)})
	add(&c, subnets, "of-tenant", model.Subnet{TenantID: "tenant"})
	add(&c, subnets, "of-project", model.Subnet{TenantID: "tenant", ProjectID: "project"})
	add(&c, disks, "volume", model.Disk{ProjectID: "project", ClusterID: "cluster"})
	add(&c, clusterBackups, "left-behind", model.ClusterBackup{TenantID: "tenant", ProjectID: "deleted", ClusterID: "deleted", ClusterDeletedTime: 1})
	add(&c, images, "private", model.Image{ProjectID: "project"})
	add(&c, tasks, "ticket", model.Task{Operation: model.GetMKSTicket, ProjectID: "project", RequestedBy: "vm-owner"})
	for operation, entity := range taskEntities {
		add(&c, tasks, operation, model.Task{Operation: operation, Entity: entity, ProjectID: "project", RequestedBy: "cluster-viewer"})
	}

	const foreign = "zforeign"
	itemsOf(c, images)[0].Hosts = map[string]model.ImageCopy{foreign: {}}
	itemsOf(c, images)[0].RoleBindings = []model.RoleBinding{policy.Bind(foreign, model.RoleViewer)}
	add(&c, tenants, foreign, model.Tenant{RoleBindings: bind(foreign + "-tenant")})
	add(&c, projects, foreign, model.Project{TenantID: foreign, RoleBindings: bind(foreign + "-project")})
	add(&c, clusters, foreign, model.Cluster{Type: model.Kubernetes, ProjectID: foreign, RoleBindings: bind(foreign + "-cluster")})
	add(&c, vms, foreign, model.VM{ProjectID: foreign, RoleBindings: bind(foreign + "-vm")})
	add(&c, subnets, foreign, model.Subnet{TenantID: foreign})
	add(&c, clusterBackups, foreign, model.ClusterBackup{ProjectID: foreign, ClusterID: foreign})
	add(&c, disks, foreign, model.Disk{ProjectID: foreign})
	add(&c, images, foreign, model.Image{ProjectID: foreign})
	add(&c, tokens, foreign, model.TokenRecord{ProjectID: foreign, Subject: foreign})
	add(&c, tasks, foreign, model.Task{ProjectID: foreign, Entity: model.Entity{ID: "image", Kind: "image"}})
	s.handler = unlimited(c)
	return s
}

// send sends a request like "GET /v1/info", and forgets the effects of earlier ones.
func (s *society) send(caller, request, body string) (status int, text string) {
	s.ops.list, s.audit, s.route = nil, nil, ""
	method, path, _ := strings.Cut(request, " ")
	r, w := httptest.NewRequest(method, path, strings.NewReader(body)), httptest.NewRecorder()
	if strings.HasPrefix(body, "grant_type") {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	} else if request == "POST /v1/images" || strings.HasSuffix(path, "/attach_iso") || strings.HasSuffix(path, "/import_files") {
		form, contentType := imageForm("", "i", "content")
		r.Body = io.NopCloser(strings.NewReader(form))
		r.Header.Set("Content-Type", contentType)
	}
	if caller != "" {
		r.Header.Set("Authorization", "Bearer "+caller)
	}
	r.Header.Set(headerPrefer, s.prefer)
	s.handler.ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

// walk sends a request as every caller. Those who are allowed must get the status success.
func (s *society) walk(t *testing.T, request, body, allowed string, success int) {
	t.Helper()
	for _, caller := range append([]string{"", "bad", "expired"}, s.callers...) {
		status, text := s.send(caller, request, body)
		isUser, isForeign := strings.Contains(caller, "-"), strings.HasPrefix(caller, "zforeign")
		want := []int{http.StatusForbidden, http.StatusNotFound}
		switch {
		case allowed == anyone, allowed == allUsers && isUser, slices.Contains(strings.Fields(allowed), caller):
			want = []int{success}
		case len(s.ops.list) > 0:
			t.Errorf("%s as %q: got calls %v, want none", request, caller, s.ops.list)
		case allowed == replicasOnly:
		case !isUser, allowed == nodesOnly, allowed == addOnsOnly:
			want = []int{http.StatusUnauthorized}
		case isForeign && strings.Contains(allowed, "tenant-owner"):
			want = []int{http.StatusNotFound}
		}
		if !slices.Contains(want, status) {
			t.Errorf("%s as %q: got %d %.200s, want %v", request, caller, status, text, want)
		}
		if !isForeign && !strings.HasPrefix(caller, "system") && strings.Contains(text, "zforeign") || isForeign && strings.Contains(text, "acme") {
			t.Errorf("%s as %q: got %s, want nothing about the other tenant", request, caller, text)
		}
		if allowed == anyone {
			return // the first caller has no token
		}
	}
}

func TestEveryRouteForEveryRole(t *testing.T) {
	s := newSociety()
	for _, row := range table {
		method, path, _ := strings.Cut(row.pattern, " ")
		s.walk(t, method+" "+cmp.Or(row.path, path), row.body, row.allowed, successOf(row.pattern))
	}
	s.walk(t, "GET /v1/images/private", "", projectReaders, http.StatusOK)
	s.walk(t, "DELETE /v1/images/private", "", projectWriters, http.StatusCreated)
	s.walk(t, "POST /v1/disks/volume/copy", `{"name":"a"}`, projectOwners, http.StatusCreated)
	s.walk(t, "POST /v1/disks/volume/assign", `{}`, projectOwners, http.StatusCreated)
	s.walk(t, "GET /v1/auth/access?kind=cluster&object=cluster", "", clusterReaders, http.StatusOK)
	s.walk(t, "GET /v1/auth/access", "", staff, http.StatusOK)
	s.walk(t, "GET /v1/tasks/ticket", "", admins+" vm-owner", http.StatusOK)
	s.walk(t, "GET /v1/tasks/networks-vm", "", vmReaders, http.StatusOK)
	s.walk(t, "HEAD /v1/clusters/cluster", "", clusterReaders, http.StatusOK)
	s.walk(t, "POST /v1/auth/tokens", `{"subject":"bob"}`, admins, http.StatusCreated)
}

// Each of Photon's paths admits the same callers as the route that it leads to.
func TestPhotonPathsForEveryRole(t *testing.T) {
	list, err := os.ReadFile("compat/testdata/endpoints.txt")
	if err != nil {
		t.Fatal(err)
	}
	s, seen := newSociety(), map[string]bool{}
	for line := range strings.Lines(string(list)) {
		f := strings.Split(line, "\t")
		if strings.HasPrefix(line, "#") || seen[f[1]+f[2]] {
			continue
		}
		seen[f[1]+f[2]] = true
		request, body, id, allowed := f[1]+" "+f[2], "", "x", allUsers // any user learns what Pleiad does not support
		if strings.HasSuffix(request, "/auth") || strings.HasSuffix(request, "/available") {
			allowed = anyone
		}
		if s.send("admin", strings.Replace(request, "{id}", id, 1), ""); s.route == request && rules[request].audience == user {
			continue // identical to one of our routes
		}
		for _, row := range table {
			if row.pattern == s.route {
				if body, allowed = row.body, row.allowed; row.path != "" {
					id = strings.Split(row.path, "/")[3]
				}
			}
		}
		request = strings.Replace(request, "{id}", id, 1)
		success, _ := s.send("admin", request, body)
		s.walk(t, request, body, allowed, success)
	}
	if len(seen) < 200 {
		t.Errorf("got %d paths, want at least 200", len(seen))
	}
}

// In a path or a body, another tenant's object is the same as one that does not exist.
func TestForeignObjectsDoNotExist(t *testing.T) {
	s := newSociety()
	const vm = `{"name":"a","flavor":"f","attachedDisks":[{"name":"d","kind":"ephemeral","flavor":"f","bootDisk":true}],"sourceImageId":`
	requests := [][2]string{
		{"GET /v1/auth/can-i?permission=view&kind=cluster&object={id}", ""},
		{"GET /v1/auth/access?kind=cluster&object={id}", ""},
		{"GET /v1/tasks/networks-{id}", ""},
		{"POST /v1/projects/project/vms", vm + `"{id}"}`},
		{"POST /v1/projects/project/vms", vm + `"image","affinities":[{"kind":"disk","id":"{id}"}]}`},
		{"POST /v1/projects/project/vms", vm + `"image","antiAffinities":[{"kind":"vm","id":"{id}"}]}`},
		{"POST /v1/projects/project/vms", vm + `"image","affinities":[{"kind":"host","id":"{id}"}]}`},
		{"POST /v1/projects/project/disks", `{"name":"a","kind":"persistent","flavor":"f","capacityGb":1,"affinities":[{"kind":"vm","id":"{id}"}]}`},
		{"POST /v1/projects/project/clusters", `{"name":"a","type":"KUBERNETES","imageId":"{id}"}`},
		{"POST /v1/projects/project/clusters", `{"name":"a","type":"KUBERNETES","etcdClusterId":"{id}"}`},
		{"POST /v1/projects/project/clusters", `{"name":"a","type":"KUBERNETES","backupId":"{id}"}`},
		{"POST /v1/clusters/cluster/recovery", `{"backupId":"{id}"}`},
		{"POST /v1/clusters/cluster/restore", `{"backupId":"{id}"}`},
		{"POST /v1/clusters/cluster/change_version", `{"newImageId":"{id}"}`},
		{"POST /v1/clusters/cluster/check_upgrade", `{"newImageId":"{id}"}`},
		{"POST /v1/projects/project/cluster-previews", `{"name":"a","type":"KUBERNETES","imageId":"{id}"}`},
		{"POST /v1/disks/persistent-disk/assign", `{"clusterId":"{id}"}`},
		{"POST /v1/vms/vm/attach_disk", `{"diskId":"{id}"}`},
		{"POST /v1/vms/vm/detach_disk", `{"diskId":"{id}"}`},
	}
	for _, row := range table {
		if strings.Contains(row.pattern, "{id}") && row.allowed != nodesOnly && row.allowed != addOnsOnly {
			requests = append(requests, [2]string{row.pattern, row.body})
		}
	}
	for _, r := range requests {
		ask := func(id string) string {
			status, text := s.send("tenant-owner", strings.ReplaceAll(r[0], "{id}", id), strings.ReplaceAll(r[1], "{id}", id))
			if status != http.StatusNotFound && status != http.StatusForbidden {
				t.Errorf("%s with %s: got %d %s, want a refusal", r, id, status, text)
			}
			return strings.ReplaceAll(text, id, "ID")
		}
		if got, want := ask("zforeign"), ask("absent"); got != want {
			t.Errorf("%s: got %s, want %s", r, got, want)
		}
	}
}

// A new field with an id must be checked by referencesOf, or be listed here as harmless.
func TestIDsInBodiesAreChecked(t *testing.T) {
	// The controller checks subnets against the project, and only operators name owners and hosts.
	sharedNouns := []string{"SubnetID", "AdditionalSubnetIDs", "AvailabilityZoneID", "ZoneID"}
	ofOperators := []string{"HostCreateSpec", "HostUpdateSpec", "ImageRolloutSpec", "SubnetCreateSpec", "SubnetUpdateSpec"}
	schemas, checked := newFixture(t).api.huma.OpenAPI().Components.Schemas, 0
	for name := range schemas.Map() {
		if !strings.HasSuffix(name, "Spec") && !strings.HasSuffix(name, "Operation") || slices.Contains(ofOperators, name) {
			continue
		}
		if name == "StepSpec" { // its ids only choose among the caller's own objects and tasks
			continue
		}
		if name == "ClusterImportSpec" { // the controller accepts only a file of the same cluster
			continue
		}
		if name == "ClusterOperation" { // it is only in answers
			continue
		}
		spec := schemas.TypeFromRef("#/components/schemas/" + name)
		for _, f := range reflect.VisibleFields(spec) {
			if f.Name == "ID" || !strings.HasSuffix(strings.TrimSuffix(f.Name, "s"), "ID") || slices.Contains(sharedNouns, f.Name) {
				continue
			}
			body := reflect.New(spec).Elem()
			body.FieldByIndex(f.Index).SetString("id")
			if checked++; len(referencesOf(body.Interface())) != 1 {
				t.Errorf("referencesOf does not check %s.%s", name, f.Name)
			}
		}
	}
	if checked == 0 {
		t.Error("found no fields with ids")
	}
}

func TestWhatAnswersReveal(t *testing.T) {
	s := newSociety()
	for _, c := range []struct{ caller, request, want, hidden string }{
		{"vm-viewer", "GET /v1/tenants", "acme", "tenant-owner"},
		{"vm-viewer", "GET /v1/tenants/tenant/projects", "web", "sibling"},
		{"vm-viewer", "GET /v1/projects/project", "web", "project-owner"},
		{"vm-viewer", "GET /v1/projects/project/clusters", `"items":[]`, "cluster"},
		{"tenant-viewer", "GET /v1/tenants?pageSize=1", "tenant-owner", "nextPageLink"},
		{"sibling-owner", "GET /v1/subnets", "of-tenant", "of-project"},
		{"vm-viewer", "GET /v1/subnets", "of-project", "zforeign"},
		{"no-role", "GET /v1/subnets", "/v1/subnets/subnet", "of-"},
		{"project-owner", "DELETE /v1/subnets/of-project", "for the role operator", "task"},
		{"project-viewer", "GET /v1/tasks", "/v1/tasks/task", "ticket"},
		{"project-viewer", "POST /v1/projects/project/vms", "ask an owner of project web (project-owner) for the role contributor on project web", "tenant"},
		{"project-owner", "DELETE /v1/projects/project", "for the role owner on tenant acme", "system"},
		{"tenant-owner", "GET /metrics", "ask a system administrator for the role auditor on the system", "system-"},
		{"project-viewer", "GET /v1/auth/access?kind=vm&object=vm", `"from":"project/web","inherited":true,"securityGroup":true}],"hidden":["tenant/acme","system"]`, "tenant-"},
		{"admin", "GET /v1/users", "disabled", "password"},
		{"admin", "GET /v1/auth/tokens", "subject", "hash"},
		{"admin", "GET /v1/auth/tokens/token", "subject", "upstream"},
	} {
		if _, text := s.send(c.caller, c.request, ""); !strings.Contains(text, c.want) || strings.Contains(text, c.hidden) {
			t.Errorf("%s as %s: got %s, want %q and not %q", c.request, c.caller, text, c.want, c.hidden)
		}
	}
}

func TestOnlyOperatorsChooseAnyEndpoint(t *testing.T) {
	s := newSociety()
	for caller, want := range map[string]bool{"project-owner": true, "system-administrator": false} {
		s.send(caller, "POST /v1/projects/project/clusters", `{"name":"a","type":"KUBERNETES","endpointIp":"100.64.0.9"}`)
		if got := slices.Contains(s.ops.list, "CreateCluster project a in range"); got != want {
			t.Errorf("%s: got calls %q, want the restriction to be %t", caller, s.ops.list, want)
		}
	}
}

// Changes and credentials are audited once, whether they are allowed or not. Other reads are not.
func TestEveryChangeIsAudited(t *testing.T) {
	s, credentials := newSociety(), regexp.MustCompile("mks_ticket|console|kubeconfig|/access/|system/backup$|backup-storage/key|/content|seal-keys|/logs|/shell|/workloads|/alerts|support-bundle")
	for _, row := range table {
		method, path, _ := strings.Cut(row.pattern, " ")
		if row.allowed == anyone || row.allowed == nodesOnly || row.allowed == addOnsOnly {
			continue
		}
		for _, caller := range []string{"system-administrator", "no-role"} {
			status, _ := s.send(caller, method+" "+cmp.Or(row.path, path), row.body)
			changes := method != http.MethodGet && !strings.HasSuffix(path, "previews") && path != "/v1/files/plans"
			if want := changes || credentials.MatchString(path); want != (len(s.audit) == 1) {
				t.Errorf("%s as %s: got entries %+v, want one: %t", row.pattern, caller, s.audit, want)
			}
			for _, e := range s.audit {
				if e.User != caller || e.TokenID != "id-"+caller || e.Source != "192.0.2.1" || e.RequestID == "" || e.Status != status || (e.Error != "") != (status >= 400) {
					t.Errorf("%s: got %+v, want a complete entry for %s with status %d", row.pattern, e, caller, status)
				}
			}
		}
	}
}

// revocable accepts the tokens of fakeTokens until it is revoked.
type revocable struct {
	fakeTokens
	revoked atomic.Bool
}

func (r *revocable) Authenticate(ctx context.Context, token string) (model.Caller, error) {
	if r.revoked.Load() {
		token = "bad"
	}
	return r.fakeTokens.Authenticate(ctx, token)
}

func TestRevocationEndsEventStreams(t *testing.T) {
	f, auth := newFixture(t), &revocable{}
	f.api.Authenticator = auth
	f.ops.watch = func(ctx context.Context, changed func(model.Task) error) error {
		auth.revoked.Store(true)
		return completedTask(ctx, changed)
	}
	if r := f.do("GET", "/v1/tasks/task/events", "user", nil); r.StatusCode != http.StatusOK || strings.Contains(r.text, "data:") {
		t.Errorf("got %d %q, want a stream without events", r.StatusCode, r.text)
	}
}
