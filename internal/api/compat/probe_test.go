package compat_test

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// contract is an endpoint in Photon's documentation.
type contract struct {
	version, method, path, answers string
	parameters                     []string // query parameters
}

// The states of an endpoint in the documentation.
const (
	works   = "works"
	refused = "documented refusal"
	notYet  = "not yet"
)

// probe sends a request to an endpoint. It returns the state of the endpoint, the answer,
// and an error message if the answer is wrong.
func (w *world) probe(c contract, row row) (state string, r reply, fault string) {
	path, body := w.request(c.method, c.path)
	r = w.send(c.method, path, body)
	if r.header.Get("REQUEST-ID") == "" || r.header.Get("X-API-VERSION") == "" {
		fault = fmt.Sprintf("got headers %v, want REQUEST-ID and X-API-VERSION", r.header)
	}
	switch {
	case row.Refusal != "":
		if r.code() != row.Code || r.status < 400 || strings.Contains(r.text, "unknown path") {
			fault = fmt.Sprintf("got %d %s, want a refusal with %s", r.status, r.text, row.Code)
		}
		return refused, r, fault
	case r.status == http.StatusMethodNotAllowed || strings.Contains(r.text, "unknown path"):
		return notYet, r, fault
	}
	if fault == "" {
		fault = answerFault(w, c, path, r)
	}
	if strings.Contains(path, "pause") && r.status == http.StatusCreated {
		w.done("POST", "/deployments/default/resume_system", nil)
	}
	if fault == "" {
		fault = filterFault(w, c, path)
	}
	return works, r, fault
}

// matchingNothing returns a valid value for a filter, with which the list is empty.
func matchingNothing(filter, path string) string {
	if filter == "kind" && strings.HasSuffix(path, "/flavors") {
		return "vm" // the filter by name empties the list
	}
	keywords := map[string]string{"state": "QUEUED", "usageTag": "MGMT", "kind": "iso", "entityKind": "iso"}
	return cmp.Or(keywords[filter], "nothing")
}

// filterFault requests a list with all its query parameters, and values that match no
// object. It returns an error message if the answer is wrong.
func filterFault(w *world, c contract, path string) string {
	if len(c.parameters) == 0 {
		return ""
	}
	query := url.Values{}
	narrowed := false
	for _, p := range c.parameters {
		query.Set(p, matchingNothing(p, path))
		if p == "pageSize" {
			query.Set(p, "1")
		} else {
			narrowed = true
		}
	}
	r := w.send(c.method, path+"?"+query.Encode(), nil)
	items, ok := r.body["items"].([]any)
	if r.status != http.StatusOK || !ok || narrowed && len(items) > 0 || len(items) > 1 {
		return fmt.Sprintf("with %s: got %d %s, want an empty list", query.Encode(), r.status, r.text)
	}
	return ""
}

// answerFault returns an error message if an answer is not the expected success.
func answerFault(w *world, c contract, path string, r reply) string {
	wants := func(field string, want string) string {
		if got, _ := r.body[field].(string); got != want {
			return fmt.Sprintf("got %s %q, want %q: %s", field, got, want, r.text)
		}
		return ""
	}
	isTask := c.answers == "Task" || c.method != http.MethodGet
	status := http.StatusOK
	if c.method != http.MethodGet && !strings.Contains(c.path, "security") || c.path == "/vms/{id}/networks" {
		status = http.StatusCreated
	}
	switch {
	case r.status != status:
		return fmt.Sprintf("got %d, want %d: %s", r.status, status, r.text)
	case strings.HasSuffix(c.path, "/iam") && !isTask:
		if !strings.HasPrefix(r.text, "[") {
			return "want a list of role bindings, got " + r.text
		}
	case strings.HasPrefix(c.answers, "list of ") || isList(r):
		if !isList(r) {
			return "want a list, got " + r.text
		}
	case isTask:
		link, _ := r.body["selfLink"].(string)
		if again := w.send("GET", link, nil); again.body["id"] != r.body["id"] {
			return fmt.Sprintf("GET %q: got %d, want the task", link, again.status)
		}
		return wants("kind", "task")
	case strings.Contains(c.path, "{id}") && strings.Count(path, "/") == strings.Count(c.path[:strings.Index(c.path, "{id}")], "/"):
		return wants("selfLink", path)
	}
	return ""
}

func isList(r reply) bool { _, ok := r.body["items"].([]any); return ok }

// plain converts paths of 1.2.1 to those of 1.1.1 if they differ only in the prefix or a
// separator.
var plain = strings.NewReplacer("/v1", "", "/infrastructure/hosts", "/hosts", "r-maintenance", "r_maintenance", "t-maintenance", "t_maintenance")

// request prepares the objects for a request. It returns the path and the body.
func (w *world) request(method, pattern string) (path string, body any) {
	key := method + " " + plain.Replace(pattern)
	segments := strings.Split(strings.Trim(plain.Replace(pattern), "/"), "/")
	id := w.existing(segments[0])
	if create := w.creator(segments[0]); create != nil && (method == http.MethodDelete && len(segments) == 2 || changes[key] != nil) {
		id = create()
	}
	if change := changes[key]; change != nil {
		change(w, id)
	}
	if method+" "+pattern == "POST /v1/subnets" { // the client of 1.2.1 sends empty values
		return pattern, fmt.Sprintf(`{"name":%q,"description":"","privateIpCidr":"","type":"","portGroups":{"names":["other"]},"dnsServerAddresses":null}`, w.fresh())
	}
	return strings.Replace(pattern, "{id}", id, 1), w.body(key)
}

// existing returns the id of the object that createAll created.
func (w *world) existing(noun string) string {
	return map[string]string{
		"tenants": w.tenant, "resource-tickets": w.ticket, "projects": w.project, "flavors": w.flavor, "images": w.image,
		"availabilityzones": w.zone, "zones": w.zone, "hosts": w.host, "datastores": w.datastore,
		"subnets": w.subnet, "networks": w.subnet, "portgroups": "vmnet", "deployments": "default",
		"clusters": w.cluster, "services": w.cluster, "vms": w.vm, "tasks": w.task, "disks": w.disk, "routers": "none",
	}[noun]
}

// creator returns a function that creates an object, for requests that change or delete it.
func (w *world) creator(noun string) func() string {
	return map[string]func() string{
		"tenants": w.newTenant, "projects": w.newProject, "images": w.newImage, "hosts": w.newHost,
		"flavors":           func() string { return w.newFlavor("persistent-disk") },
		"availabilityzones": w.newZone, "zones": w.newZone, "subnets": w.newSubnet, "networks": w.newSubnet,
		"clusters": w.newCluster, "services": w.newCluster, "vms": w.newVM, "disks": w.newDisk,
	}[noun]
}

// changes maps a request to the function that prepares its object. Requests in this map
// get an object of their own.
var changes = map[string]func(w *world, id string){
	"POST /hosts/{id}/suspend": func(*world, string) {},
	"POST /hosts/{id}/resume": func(w *world, id string) {
		w.done("POST", "/hosts/"+id+"/suspend", nil)
	},
	"POST /hosts/{id}/enter_maintenance": func(w *world, id string) {
		w.done("POST", "/hosts/"+id+"/suspend", nil)
	},
	"POST /hosts/{id}/exit_maintenance": func(w *world, id string) {
		w.done("POST", "/hosts/"+id+"/enter_maintenance", nil)
	},
	"POST /vms/{id}/start":       func(*world, string) {},
	"POST /vms/{id}/attach_disk": func(*world, string) {},
	"GET /vms/{id}/mks_ticket":   started,
	"POST /vms/{id}/attach_iso":  func(*world, string) {},
	"POST /vms/{id}/detach_iso": func(w *world, id string) {
		w.done("POST", "/vms/"+id+"/attach_iso", form{"tools.iso", emptyDisc, true})
	},
	"POST /vms/{id}/stop":    started,
	"POST /vms/{id}/restart": started,
	"POST /vms/{id}/suspend": started,
	"POST /vms/{id}/resume": func(w *world, id string) {
		started(w, id)
		w.done("POST", "/vms/"+id+"/suspend", nil)
	},
	"POST /vms/{id}/detach_disk": func(w *world, id string) {
		w.done("POST", "/vms/"+id+"/attach_disk", fmt.Sprintf(`{"diskId":%q}`, w.disk))
	},
	"POST /hosts/{id}/set_availability_zone": func(*world, string) {},
	"POST /clusters/{id}/resize":             func(*world, string) {},
	"POST /services/{id}/resize":             func(*world, string) {},
	"POST /subnets/{id}/set_portgroups":      func(*world, string) {},
	"POST /networks/{id}/set_portgroups":     func(*world, string) {},
	"PATCH /subnets/{id}":                    func(*world, string) {},
	"POST /deployments/{id}/disable_cluster_type": func(w *world, _ string) {
		w.send("POST", "/deployments/default/enable_cluster_type", typeSpec(w))
	},
	"PUT /tenants/{id}/quota":    func(*world, string) {},
	"PATCH /tenants/{id}/quota":  setQuota,
	"DELETE /tenants/{id}/quota": setQuota,
	"DELETE /projects/{id}/quota": func(w *world, id string) {
		w.done("PATCH", "/v1/projects/"+id+"/quota", `{"vm.cpu":{"limit":4,"unit":"COUNT"}}`)
	},
}

func started(w *world, id string) { w.done("POST", "/vms/"+id+"/start", nil) }

func setQuota(w *world, id string) {
	w.send("PUT", "/v1/tenants/"+id+"/quota", `{"vm.memory":{"limit":4,"unit":"GB"},"vm.cpu":{"limit":4,"unit":"COUNT"}}`)
}

func typeSpec(w *world) string { return fmt.Sprintf(`{"type":"KUBERNETES","imageId":%q}`, w.image) }

// body returns the body that a client sends.
func (w *world) body(key string) any {
	groups := `{"items":["a\\b"]}`
	switch key {
	case "POST /tenants", "POST /availabilityzones", "POST /zones", "PATCH /subnets/{id}":
		return fmt.Sprintf(`{"name":%q}`, w.fresh())
	case "POST /tenants/{id}/resource-tickets":
		return fmt.Sprintf(`{"name":%q,"limits":[{"key":"vm.memory","value":4000,"unit":"GB"}]}`, w.fresh())
	case "POST /tenants/{id}/projects":
		_, ticket := w.newTicket(w.tenant)
		return fmt.Sprintf(`{"name":%q,"resourceTicket":{"name":%q,"limits":[{"key":"subdivide.percent","value":10,"unit":"COUNT"}]},"securityGroups":null}`, w.fresh(), ticket)
	case "POST /flavors":
		return fmt.Sprintf(`{"name":%q,"kind":"vm","cost":[{"key":"vm.cpu","value":1,"unit":"COUNT"},{"key":"vm.memory","value":1,"unit":"GB"}]}`, w.fresh())
	case "POST /images", "POST /projects/{id}/images":
		return form{w.fresh(), archivetest.Kubernetes(w.t, []byte("root file system")), false}
	case "POST /vms/{id}/attach_iso":
		return form{w.fresh(), emptyDisc, true}
	case "POST /deployments/{id}/hosts":
		return w.hostSpec()
	case "POST /hosts":
		return strings.Replace(w.hostSpec(), "{", fmt.Sprintf(`{"zone":%q,`, w.zone), 1)
	case "POST /hosts/{id}/set_availability_zone":
		return fmt.Sprintf(`{"availabilityZoneId":%q}`, w.zone)
	case "POST /networks":
		return fmt.Sprintf(`{"name":%q,"description":"d","portGroups":["other"]}`, w.fresh())
	case "POST /subnets":
		return fmt.Sprintf(`{"name":%q,"description":"d","portGroups":["other"]}`, w.fresh())
	case "POST /subnets/{id}/set_portgroups", "POST /networks/{id}/set_portgroups":
		return `{"items":["other"]}`
	case "POST /tenants/{id}/set_security_groups", "POST /projects/{id}/set_security_groups",
		"POST /deployments/{id}/set_security_groups", "POST /system/set-security-groups":
		return groups
	case "POST /deployments/{id}/set_image_datastores", "POST /infrastructure/image-datastores":
		return `{"items":["default"]}`
	case "POST /deployments/{id}/enable_cluster_type", "POST /system/enable-service-type":
		w.send("POST", "/deployments/default/disable_cluster_type", typeSpec(w))
		return typeSpec(w)
	case "POST /deployments/{id}/disable_cluster_type", "POST /system/disable-service-type":
		w.send("POST", "/deployments/default/enable_cluster_type", typeSpec(w))
		return typeSpec(w)
	case "POST /projects/{id}/clusters":
		w.send("POST", "/deployments/default/enable_cluster_type", typeSpec(w))
		return w.clusterSpec()
	case "POST /projects/{id}/services":
		w.send("POST", "/deployments/default/enable_cluster_type", typeSpec(w))
		return fmt.Sprintf(`{"name":%q,"type":"KUBERNETES","workerCount":1,"subnetId":%q,"extendedProperties":null}`, w.fresh(), w.subnet)
	case "POST /clusters/{id}/resize":
		return `{"newSlaveCount":2}`
	case "POST /services/{id}/resize":
		return `{"newWorkerCount":2}`
	case "POST /services/{id}/change_version":
		return fmt.Sprintf(`{"newImageId":%q}`, w.newImage())
	case "PUT /tenants/{id}/quota", "PATCH /tenants/{id}/quota":
		return `{"vm.memory":{"limit":8,"unit":"GB"}}`
	case "PUT /projects/{id}/quota", "PATCH /projects/{id}/quota":
		return `{"vm.memory":{"limit":1000,"unit":"GB"}}`
	case "DELETE /tenants/{id}/quota", "DELETE /projects/{id}/quota":
		return `{"vm.cpu":{"unit":"","limit":0,"usage":0}}`
	case "POST /tenants/{id}/iam", "POST /projects/{id}/iam", "POST /images/{id}/iam":
		return `[{"principal":"ada","roles":["owner"]}]`
	case "PATCH /tenants/{id}/iam", "PATCH /projects/{id}/iam", "PATCH /images/{id}/iam":
		return `{"principal":"bob","action":"ADD","role":"viewer"}`
	case "POST /projects/{id}/disks":
		return w.diskSpec()
	case "POST /projects/{id}/vms":
		return w.vmSpec()
	case "POST /vms/{id}/attach_disk":
		return fmt.Sprintf(`{"diskId":%q}`, w.newDisk())
	case "POST /vms/{id}/detach_disk":
		return fmt.Sprintf(`{"diskId":%q}`, w.disk)
	case "POST /vms/{id}/create_image":
		return fmt.Sprintf(`{"name":%q,"replicationType":"EAGER"}`, w.fresh())
	case "POST /vms/{id}/set_metadata":
		return `{"metadata":{"a":"b"}}`
	case "POST /vms/{id}/tags":
		return `{"value":"a:b"}`
	case "POST /vms/{id}/acquire_floating_ip":
		return `{"networkId":"none"}`
	case "POST /deployments":
		return `{"imageDatastores":["a"]}`
	case "POST /deployments/{id}/initialize_migration", "POST /deployments/{id}/finalize_migration":
		return `10.0.0.1`
	}
	return nil
}

// emptyDisc has the signature of an ISO image.
var emptyDisc = append(make([]byte, 0x8000), "\xffCD001"...)
