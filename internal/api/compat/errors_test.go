package compat_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Errors have the codes of Photon and the same keys in their data.
func TestErrors(t *testing.T) {
	w := newWorld(t)
	w.createAll()
	name := func() string { return w.fresh() }
	cost := `[{"key":"vm.cpu","value":1,"unit":"COUNT"},{"key":"vm.memory","value":1,"unit":"GB"}]`
	used := name()
	w.done("POST", "/tenants", fmt.Sprintf(`{"name":%q}`, used))
	limits := func(ticket string, lines string) string {
		return fmt.Sprintf(`{"name":%q,"resourceTicket":{"name":%q,"limits":[%s]}}`, name(), ticket, lines)
	}
	_, ticket := w.newTicket(w.tenant)
	for _, c := range []struct {
		method, path, body string
		status             int
		code, keys         string
	}{
		{"GET", "/clusters/none", "", 404, "ClusterNotFound", "id"},
		{"GET", "/hosts/none", "", 404, "HostNotFound", "id"},
		{"GET", "/networks/none", "", 404, "NetworkNotFound", "id"},
		{"GET", "/portgroups/none", "", 404, "PortGroupNotFound", "id"},
		{"GET", "/tenants/none", "", 404, "NotFound", "id"},
		{"GET", "/flavors?pageSize=101", "", 400, "InvalidPageSize", "pageSize minPageSize maxPageSize"},
		{"GET", "/flavors?pageLink=x", "", 404, "PageExpired", ""},
		{"GET", "/flavors?nothing=x", "", 400, "InvalidQueryParams", ""},
		{"POST", "/tenants", `{"name":"` + used + `"}`, 400, "NameTaken", ""},
		{"POST", "/tenants", `{"name":"1a"}`, 400, "InvalidEntity", ""},
		{"POST", "/tenants", `{"name":"a_b"}`, 400, "InvalidEntity", ""},
		{"POST", "/tenants", `{"name":"` + strings.Repeat("a", 64) + `"}`, 400, "InvalidEntity", ""},
		{"POST", "/tenants", `{"name":"` + strings.Repeat("a", 63) + `"}`, 201, "", ""},
		{"POST", "/tenants", `{"name":`, 400, "InvalidJson", ""},
		{"DELETE", "/tenants/" + w.tenant, "", 400, "ContainerNotEmpty", "kind id message"},
		{"DELETE", "/projects/" + w.project, "", 400, "ContainerNotEmpty", "kind id message"},
		{"DELETE", "/hosts/" + w.host, "", 400, "HostHasVms", "id vmCount"},
		{"POST", "/hosts/" + w.host + "/resume", "", 400, "StateError", "id kind operation state"},
		{"POST", "/hosts/" + w.host + "/set_availability_zone", `{"availabilityZoneId":"none"}`, 404, "AvailabilityZoneNotFound", "id"},
		{"POST", "/deployments/default/hosts", `{"address":"n1","username":"a","password":"b","usageTags":["CLOUD"]}`, 400, "DuplicateHost", ""},
		{"POST", "/deployments/default/hosts", `{"address":"n9","usageTags":[]}`, 400, "InvalidEntity", ""},
		{"POST", "/flavors", `{"name":"a","kind":"disk","cost":` + cost + `}`, 400, "InvalidEntity", ""},
		{"POST", "/flavors", `{"name":"a","kind":"vm","cost":[]}`, 400, "InvalidEntity", ""},
		{"POST", "/flavors", `{"name":"a","kind":"vm","cost":[{"key":"vm.cpu","value":1,"unit":"TB"}]}`, 400, "InvalidEntity", ""},
		{"POST", "/flavors", `{"name":"a","kind":"ephemeral-disk","cost":[{"key":"ephemeral-disk.capacity","value":1,"unit":"GB"}]}`, 400, "InvalidFlavorSpecification", ""},
		{"POST", "/tenants/" + w.tenant + "/projects", limits("none", `{"key":"vm.memory","value":1,"unit":"GB"}`), 404, "ResourceTicketNotFound", "id"},
		{"POST", "/tenants/" + w.tenant + "/projects", limits(ticket, `{"key":"vm.cpu","value":1,"unit":"COUNT"}`), 400, "InvalidResourceTicketSubdivide", "missingLimit"},
		{"POST", "/tenants/" + w.tenant + "/projects", limits(ticket, `{"key":"vm.memory","value":5000,"unit":"GB"}`), 400, "QuotaError", "limit usage newUsage"},
		{"POST", "/tenants/" + w.tenant + "/projects", limits(ticket, `{"key":"vm.memory","value":3000000,"unit":"MB"},{"key":"vm.cpu","value":1,"unit":"COUNT"}`), 201, "", ""},
		{"POST", "/projects/" + w.project + "/clusters", `{"name":"a","type":"MESOS","slaveCount":1}`, 400, "InvalidEntity", ""},
		{"POST", "/projects/" + w.project + "/clusters", `{"name":"a","type":"KUBERNETES","slaveCount":1001}`, 400, "InvalidEntity", ""},
		{"POST", "/clusters/" + w.cluster + "/resize", `{"newSlaveCount":1001}`, 400, "InvalidEntity", ""},
		{"POST", "/deployments", `{}`, 400, "DeploymentAlreadyExist", ""},
		{"POST", "/deployments/default/configure_nsx", `{}`, 400, "InvalidOperation", ""},
		{"GET", "/v1/routers/none", "", 400, "InvalidOperation", ""},
	} {
		var body any
		if c.body != "" {
			body = c.body
		}
		r := w.send(c.method, c.path, body)
		data, _ := r.body["data"].(map[string]any)
		if r.status != c.status || r.code() != c.code || c.code != "" && data == nil {
			t.Errorf("%s %s %.80s: got %d %s, want %d %s", c.method, c.path, c.body, r.status, r.text, c.status, c.code)
		}
		for _, key := range strings.Fields(c.keys) {
			if text, _ := data[key].(string); text == "" {
				t.Errorf("%s %s: the data of %s has no %s: %s", c.method, c.path, c.code, key, r.text)
			}
		}
	}
}

// A paused system refuses all changes with SystemPaused until it is resumed.
func TestPausedSystem(t *testing.T) {
	w := newWorld(t)
	w.done("POST", "/deployments/default/pause_system", nil)
	if r := w.send("GET", "/deployments/default", nil); r.body["state"] != "PAUSED" {
		t.Errorf("got state %v, want PAUSED", r.body["state"])
	}
	for _, path := range []string{"/tenants", "/v1/tenants", "/deployments/default/pause_system", "/v1/system/pause"} {
		if r := w.send("POST", path, `{"name":"a"}`); r.status != 403 || r.code() != "SystemPaused" {
			t.Errorf("%s while the system is paused: got %d %s, want 403 SystemPaused", path, r.status, r.text)
		}
	}
	if r := w.send("GET", "/tenants", nil); r.status != 200 {
		t.Errorf("GET while the system is paused: got %d, want 200", r.status)
	}
	w.done("POST", "/v1/system/resume", nil)
	w.newTenant()
}

// Tenants inherit the groups of the deployment, and projects those of their tenant.
func TestInheritedGroups(t *testing.T) {
	w := newWorld(t)
	w.tenant = w.newTenant()
	project := w.newProject()
	w.done("POST", "/deployments/default/set_security_groups", `{"items":["a\\admins"]}`)
	w.done("POST", "/tenants/"+w.tenant+"/set_security_groups", `{"items":["b"],"nextPageLink":null}`)
	w.done("POST", "/projects/"+project+"/set_security_groups", `{"items":["c"]}`)
	groups := func(path string) (list []string) {
		all, _ := w.send("GET", path, nil).body["securityGroups"].([]any)
		for _, g := range all {
			list = append(list, fmt.Sprint(g.(map[string]any)["name"], " ", g.(map[string]any)["inherited"]))
		}
		return list
	}
	if got, want := groups("/tenants/"+w.tenant), []string{`a\admins true`, "b false"}; !slices.Equal(got, want) {
		t.Errorf("got tenant groups %q, want %q", got, want)
	}
	if got, want := groups("/projects/"+project), []string{`a\admins true`, "b true", "c false"}; !slices.Equal(got, want) {
		t.Errorf("got project groups %q, want %q", got, want)
	}
}
