package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const systemAdministrator = "system-administrator"

func TestBodiesAreReadAsMeant(t *testing.T) {
	f := newFixture(t)
	const plain = `{"name":"a"}`
	wide := "\xff\xfe" + strings.Join(strings.Split(plain, ""), "\x00") + "\x00"
	for _, path := range []string{"/v1/availabilityzones", "/v1/tenants", "/tenants"} { // the last ones pass through compat
		for _, body := range []string{"\ufeff" + plain, wide} {
			if r := f.do("POST", path, "admin", body); r.StatusCode != http.StatusCreated {
				t.Errorf("%s with %q: got %d %s, want 201", path, body, r.StatusCode, r.text)
			}
		}
		bomb := "\ufeff[" + strings.Repeat("0,", maxTokens) + "0]"
		_ = f.refused(f.do("POST", path, "admin", bomb), http.StatusRequestEntityTooLarge, model.CodeRequestTooLarge)
		for body, want := range map[string]string{`{"name":"a","name":"b"}`: "twice", "{\"name\":\"M\xfcller\"}": "UTF-8", `{"name":"\ud83d"}`: "surrogate"} {
			if e := f.refused(f.do("POST", path, "admin", body), http.StatusBadRequest, model.CodeInvalidJSON); !strings.Contains(e.Message, want) {
				t.Errorf("%s with %q: got %q, want the cause: %s", path, body, e.Message, want)
			}
		}
	}
}

func TestKeywordsFlavorsAndVersionsInAnySpelling(t *testing.T) {
	in := newInstallation(t)
	const admin = systemAdministrator
	in.expect(admin, "POST /v1/flavors", `{"name":"Tiny","kind":"VM","cost":[{"key":"vm.cpu","value":1,"unit":"count"},{"key":"vm.memory","value":2,"unit":"gb"}]}`, "CREATE_FLAVOR")
	in.expect(admin, "GET /v1/flavors?kind=VM&name=TINY", "", `"name":"Tiny","kind":"vm".*"COUNT"`)
	in.expect(admin, "PATCH /v1/projects/"+in.Project+"/iam", `{"principal":"nora","action":"add","role":"Viewer"}`, "COMPLETED")
	in.expect(admin, "GET /v1/auth/can-i?permission=Delete&kind=Project&object="+in.Project, "", `"allowed":true`)

	previews := "POST /v1/projects/" + in.Project + "/cluster-previews"
	images, _, err := store.Images.List(in.Store, store.Query{})
	if err != nil {
		t.Fatal(err)
	}
	version := images[0].Node.Version
	answer := in.expect(admin, previews, `{"name":"a","type":"kubernetes","workerCount":2.0,"antiAffinity":"Preferred","workerVmFlavor":"TINY","version":"`+
		strings.TrimPrefix(version, "v")+`"}`, `"workerCount":2\b`)
	for _, want := range []string{`"antiAffinity":"preferred"`, `"flavor":"Tiny"`, `"version":"` + version + `"`} {
		if !strings.Contains(answer, want) {
			t.Errorf("got %s, want %s", answer, want)
		}
	}
}

func TestAddOnsInAnyCase(t *testing.T) {
	in := newInstallation(t)
	in.expect(systemAdministrator, "POST /v1/projects/"+in.Project+"/cluster-previews", `{"name":"a","type":"KUBERNETES","workerCount":1,"addOns":["Ingress"]}`, `"ingress\b`)
}

func TestFiltersIgnoreCaseAndRefuseUnknownKeywords(t *testing.T) {
	in := newInstallation(t)
	in.prefer = strictHandling
	in.expect(systemAdministrator, "POST /v1/availabilityzones", `{"name":"north"}`, "COMPLETED")
	in.Update(func(tx *store.Tx) error {
		return store.AuditEntries.Put(tx, &model.AuditEntry{Meta: model.Meta{ID: "0"}, Operation: "ofAnotherRelease"})
	})
	for query, want := range map[string]string{
		"tasks?state=completed&entityKind=Zone":         "CREATE_ZONE",
		"tasks?entityId=" + strings.ToUpper(in.Project): "CREATE_PROJECT",
		"tasks?entityKind=warm_pool":                    `"items":\[\]`,
		"tasks?state=FAILED":                            "InvalidQueryParams.*QUEUED, STARTED, COMPLETED, ERROR",
		"tasks?entityKind=clustr":                       "InvalidQueryParams.*did you mean .*cluster",
		"flavors?kind=disk":                             "InvalidQueryParams.*ephemeral-disk",
		"portgroups?usageTag=clod":                      "InvalidQueryParams.*CLOUD",
		"availabilityzones?name=NORTH":                  `"name":"north"`,
		"availabilityzones?name=100%":                   "InvalidQueryParams.*malformed",
		"audit?operation=CreateZone&object=North":       `"operation":"createZone"`,
		"audit?user=System-Administrator&since=-24h":    `"operation":"createZone"`,
		"audit?since=2001-01-31+08:00:00+UTC":           `"operation":"createZone"`,
		"audit?operation=createZon":                     "InvalidQueryParams.*did you mean .*createZone",
		"audit?operation=ofAnotherRelease":              `"operation":"ofAnotherRelease"`,
		"audit?operation=deleteZone":                    `"items":\[\]`,
	} {
		in.expect(systemAdministrator, "GET /v1/"+query, "", want)
	}
}

func TestNamesAreTakenInAnyCase(t *testing.T) {
	in := newInstallation(t)
	in.prefer = strictHandling
	project := "/v1/projects/" + in.Project
	for path, rest := range map[string]string{
		"/v1/tenants": "", "/v1/availabilityzones": "", project + "/service-accounts": "",
		project + "/clusters": `,"type":"KUBERNETES","workerCount":0`,
		"/v1/flavors":         `,"kind":"ephemeral-disk","cost":[{"key":"ephemeral-disk","value":1,"unit":"COUNT"}]`,
	} {
		in.expect(systemAdministrator, "POST "+path, `{"name":"staging"`+rest+`}`, `"entity"`)
		in.expect(systemAdministrator, "POST "+path, `{"name":"STAGING"`+rest+`}`, "NameTaken")
	}
}

func TestStoredNamesakesAreToldApart(t *testing.T) {
	in := newInstallation(t)
	in.Update(func(tx *store.Tx) error { // the store leaves the rule for flavors to the service
		for _, name := range []string{"twin", "TWIN"} {
			if err := store.Flavors.Put(tx, &model.Flavor{ID: name, Name: name, Kind: model.FlavorVM}); err != nil {
				return err
			}
		}
		return nil
	})
	in.expect(systemAdministrator, "GET /v1/flavors/twin", "", `"warnings":\[.*another flavor is named TWIN`)
	for name, want := range map[string]int{"twin": 1, "TWIN": 1, "Twin": 2} {
		if _, text := in.send(systemAdministrator, "GET /v1/flavors?name="+name, ""); strings.Count(text, `"id"`) != want {
			t.Errorf("got %s for the name %s, want %d flavors", text, name, want)
		}
	}
	in.expect(systemAdministrator, "DELETE /v1/flavors/TWIN", "", "COMPLETED")
	if _, text := in.send(systemAdministrator, "GET /v1/flavors/twin", ""); strings.Contains(text, "another flavor") {
		t.Errorf("got %s, want no warning once the other flavor is gone", text)
	}
}
