package openstack

import (
	"cmp"
	"context"
	"embed"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gophercloud/gophercloud/v2"
	stack "github.com/gophercloud/gophercloud/v2/openstack"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/test/lab"
)

//go:embed testdata
var testdata embed.FS

// services have their type in the catalog, the path of their endpoint, and the path of their API below that.
var services = map[string]struct{ kind, path, api string }{
	"keystone": {"identity", "/v3", ""}, "placement": {"placement", "", ""}, "glance": {"image", "", "/v2"},
	"neutron": {"network", "", "/v2.0"}, "nova": {"compute", "/v2.1", ""}, "cinder": {"volumev3", "/v3", ""},
}

// fault may answer a request itself, or pass it to the service.
type fault func(w http.ResponseWriter, r *http.Request, service http.Handler)

// cloud is OpenStack on loopback. Its public endpoints are proxies that add TLS, and faults.
type cloud struct {
	*lab.Lab
	fronts map[string]*httptest.Server
	fault  atomic.Pointer[fault]
	admin  session
	// networks counts those of all projects, to give each its own addresses.
	networks int
}

func (c *cloud) internal(service string) string {
	return "http://" + c.At(strings.ToUpper(service)) + services[service].path
}

func startCloud(t *testing.T) *cloud {
	t.Helper()
	c := &cloud{Lab: lab.New(t, testdata, "127.0.0.1", "KEYSTONE", "PLACEMENT", "GLANCE", "NEUTRON", "NOVA", "CINDER"), fronts: map[string]*httptest.Server{}}
	c.Values["DATABASE"], c.Values["SOCKET"], c.Values["TAP"] = "mysql+pymysql://root@localhost/", "?unix_socket="+c.Dir+"/mariadb.sock", tap
	c.Values["PACKAGES"] = os.Getenv("PLEIAD_OPENSTACK_PACKAGES")
	c.Values["LOGIN"] = strings.Join([]string{
		"auth_type = password", "auth_url = " + c.internal("keystone"), "username = admin", "password = " + c.Values["PASSWORD"],
		"project_name = admin", "user_domain_id = default", "project_domain_id = default", "interface = internal",
	}, "\n")
	c.Render(t, "services.conf", "mariadb.cnf", "service.py", "setup.sh", "machine.sh")
	for name := range services {
		c.Render(t, name+".conf")
		c.addFront(t, name)
	}
	c.Shell(t, "mkdir state; mariadb-install-db --defaults-file=$DIR/mariadb.cnf --skip-test-db")
	c.Start(t, "mariadb", "mariadbd", "--defaults-file="+c.Dir+"/mariadb.cnf")
	c.Shell(t, "sh setup.sh")
	c.run(t, "keystone", "placement")
	c.admin = c.signIn(t, "admin", "admin")
	for name, s := range services {
		if name == "keystone" { // its setup has listed it
			continue
		}
		id := c.admin.create(t, "keystone", "/services", `{"service": {"type": %q, "name": %q}}`, s.kind, name)
		for access, address := range map[string]string{"internal": c.internal(name), "public": c.fronts[name].URL + s.path} {
			c.admin.create(t, "keystone", "/endpoints", `{"endpoint": {"service_id": %q, "region_id": "one", "interface": %q, "url": %q}}`, id, access, address)
		}
	}
	c.run(t, "glance", "neutron", "nova", "cinder")
	for _, flavor := range []string{
		`"name": "a-small", "vcpus": 1, "ram": 1024, "disk": 10`, `"name": "b-diskless", "vcpus": 1, "ram": 512, "disk": 0`,
		`"name": "large", "vcpus": 4, "ram": 4096, "disk": 20`, `"name": "emulated", "vcpus": 2, "ram": 3072, "disk": 20`,
		`"name": "gpu", "id": "gpu", "vcpus": 1, "ram": 1024, "disk": 10`,
	} {
		c.admin.create(t, "nova", "/flavors", `{"flavor": {%s}}`, flavor)
	}
	c.admin.request(t, http.MethodPost, "nova", "/flavors/gpu/os-extra_specs", `{"extra_specs": {"pci_passthrough:alias": "gpu:1"}}`)
	return c
}

func (c *cloud) addFront(t *testing.T, service string) {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: c.At(strings.ToUpper(service))})
	c.fronts[service] = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if f := c.fault.Load(); f != nil {
			(*f)(w, r, proxy)
		} else {
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(c.fronts[service].Close)
}

// run starts services, and waits until they answer.
func (c *cloud) run(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		c.Start(t, name, "/usr/bin/python3", "service.py", name, c.Values[strings.ToUpper(name)])
	}
	for _, name := range names {
		lab.Await(t, name+" to answer", 5*time.Minute, func() bool {
			request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.internal(name), nil)
			lab.Check(t, err)
			answer, err := (&http.Client{Timeout: time.Minute}).Do(request)
			return err == nil && answer.Body.Close() == nil
		})
	}
}

// session makes requests as a user, without the driver.
type session struct {
	cloud    *cloud
	provider *gophercloud.ProviderClient
}

func (c *cloud) signIn(t *testing.T, user, project string) session {
	t.Helper()
	provider, err := stack.AuthenticatedClient(t.Context(), gophercloud.AuthOptions{
		IdentityEndpoint: c.internal("keystone"), Username: user, Password: c.Values["PASSWORD"], DomainID: "default", TenantName: project, AllowReauth: true,
	})
	lab.Check(t, err)
	return session{c, provider}
}

// request returns the answer as text.
func (s session) request(t *testing.T, method, service, path, body string, args ...any) string {
	t.Helper()
	options := &gophercloud.RequestOpts{
		KeepResponseBody: true, OkCodes: []int{200, 201, 202, 204},
		MoreHeaders: map[string]string{"X-OpenStack-Nova-API-Version": "2.67"},
	}
	if body != "" {
		options.JSONBody = json.RawMessage(fmt.Sprintf(body, args...))
	}
	answer, err := s.provider.Request(t.Context(), method, s.cloud.internal(service)+services[service].api+path, options)
	lab.Check(t, err)
	text, err := io.ReadAll(answer.Body)
	lab.Check(t, cmp.Or(err, answer.Body.Close()))
	return string(text)
}

func (s session) get(t *testing.T, service, path string) string {
	t.Helper()
	return s.request(t, http.MethodGet, service, path, "")
}

// read is like get for a goroutine that outlasts the test's context.
func (s session) read(ctx context.Context, service, path string, answer any) error {
	url := s.cloud.internal(service) + services[service].api + path
	options := &gophercloud.RequestOpts{JSONResponse: answer}
	_, err := s.provider.Request(ctx, http.MethodGet, url, options) //nolint:bodyclose // the library closes it

	return err
}

// ids returns those of the objects in an answer, which has one or a list.
func ids(t *testing.T, answer string) (found []string) {
	t.Helper()
	var members map[string]json.RawMessage
	lab.Check(t, json.Unmarshal([]byte(answer), &members))
	for _, member := range members {
		var list []struct{ ID string }
		if json.Unmarshal(member, &list) != nil && json.Unmarshal([]byte("["+string(member)+"]"), &list) != nil {
			continue
		}
		for _, object := range list {
			if object.ID != "" {
				found = append(found, object.ID)
			}
		}
	}
	return found
}

func (s session) create(t *testing.T, service, path, body string, args ...any) (id string) {
	t.Helper()
	return ids(t, s.request(t, http.MethodPost, service, path, body, args...))[0]
}

// project has a member of the same name, and can use the network "nodes".
type project struct {
	session
	id, userID, network string
	// subnet has the first three numbers of the network's addresses.
	subnet string
}

// addProject lets another project share the network, unless the test needs one of its own.
func (c *cloud) addProject(t *testing.T, name string, ownsNetwork bool) project {
	t.Helper()
	p := project{id: c.admin.create(t, "keystone", "/projects", `{"project": {"name": %q}}`, name), subnet: fmt.Sprint("100.64.", 231+c.networks)}
	c.networks++
	p.userID = c.admin.create(t, "keystone", "/users", `{"user": {"name": %q, "password": %q}}`, name, c.Values["PASSWORD"])
	member := ids(t, c.admin.get(t, "keystone", "/roles?name=member"))[0]
	c.admin.request(t, http.MethodPut, "keystone", "/projects/"+p.id+"/users/"+p.userID+"/roles/"+member, "")
	p.session = c.signIn(t, name, name)

	owner := c.admin
	if ownsNetwork {
		owner = p.session
	}
	p.network = owner.create(t, "neutron", "/networks", `{"network": {"name": "nodes"}}`)
	owner.create(t, "neutron", "/subnets", `{"subnet": {"network_id": %q, "ip_version": 4, "cidr": "%[2]s.0/24", "enable_dhcp": false,
		"allocation_pools": [{"start": "%[2]s.10", "end": "%[2]s.99"}]}}`, p.network, p.subnet)
	if !ownsNetwork {
		owner.create(t, "neutron", "/rbac-policies",
			`{"rbac_policy": {"object_type": "network", "object_id": %q, "action": "access_as_shared", "target_tenant": %q}}`, p.network, p.id)
	}

	return p
}

// target returns a host with a new application credential.
func (p project) target(t *testing.T, role string) hypervisor.Target {
	t.Helper()
	secret, keystone := p.cloud.Values["PASSWORD"]+"-credential", p.cloud.fronts["keystone"]
	id := p.create(t, "keystone", "/users/"+p.userID+"/application_credentials",
		`{"application_credential": {"name": "%d", "secret": %q, "roles": [{"name": %q}]}}`, time.Now().UnixNano(), secret, role)
	return hypervisor.Target{
		Name: "lab", Address: keystone.Listener.Addr().String(), Fingerprint: pki.Fingerprint(keystone.Certificate().Raw),
		Username: id, Password: secret, Metadata: map[string]string{},
	}
}
