package files

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
)

// send returns the status of a program's request, and its warnings and body.
func (s *site) send(line, body, prefer string) (status int, answer string) {
	s.T.Helper()
	method, path, _ := strings.Cut(line, " ")
	request := must(http.NewRequestWithContext(s.T.Context(), method, s.server.URL+path, strings.NewReader(body)))
	request.Header = http.Header{"Authorization": {"Bearer " + s.env["PLEIAD_TOKEN"]}, "Content-Type": {"application/json"}, "Prefer": {prefer}}

	response, err := s.server.Client().Do(request)
	if err != nil {
		s.T.Fatal(err)
	}
	defer response.Body.Close()
	return response.StatusCode, strings.Join(response.Header.Values("Warning"), "\n") + string(must(io.ReadAll(response.Body)))
}

func TestRequestsOfEarlierReleasesWorkWithAWarning(t *testing.T) {
	s := newSite(t)
	userData := must(json.Marshal("#!/bin/sh\necho \ufffd\n"))
	vm := `{"name":"box","flavor":"small","sourceImageId":"` + s.idOf("k8s") + `","userData":` + string(userData) +
		`,"attachedDisks":[{"name":"root","kind":"ephemeral-disk","flavor":"root","bootDisk":true}]}`

	for _, c := range []struct{ request, body, warning string }{
		{"POST /v1/tenants", `{"name":"a","quota":{"quotaItems":{"vmCpu":{"unit":"COUNT","limit":100}}}}`, "the limit vmCpu has no effect"},
		{"POST /v1/tenants", `{"name":"b","quota":{"quotaItems":{"image.capacity":{"unit":"COUNT","limit":1}}}}`, "the limit image.capacity is in COUNT"},
		{"PATCH /v1/projects/" + s.idOf("acme/web") + "/quota", `{"vmCpu":{"unit":"COUNT","limit":1}}`, "the limit vmCpu has no effect"},
		{"POST /v1/flavors", `{"name":"x","kind":"persistent-disk","cost":[{"key":"persistent-disk.size","value":1,"unit":"GB"}]}`, "does not count against"},
		{"POST /v1/tenants", `{"name":"Acme"}`, "differs only in case"},
		{"POST /v1/flavors", `{"name":"SSD","kind":"persistent-disk","cost":[{"key":"persistent-disk","value":1,"unit":"COUNT"}]}`, "differs only in case"},
		{"POST /v1/tenants", `{"name":"c","name":"c"}`, "appears twice"},
		{"GET /v1/tasks?state=PAUSED", "", `299 - "state:`},
		{"POST /v1/projects/" + s.idOf("acme/web") + "/vms", vm, "U+FFFD"},
	} {
		if status, answer := s.send(c.request, c.body, "handling=strict"); status < http.StatusBadRequest {
			t.Errorf("strict %s %s: got %d %s, want a refusal", c.request, c.body, status, answer)
		}
		if status, answer := s.send(c.request, c.body, ""); status >= http.StatusBadRequest || !strings.Contains(answer, c.warning) {
			t.Errorf("%s %s: got %d %s, want a success with %q", c.request, c.body, status, answer, c.warning)
		}
	}
	s.run(0, "tenant show a", "vmCpu has no effect")
}

func TestHarmfulMistakesStayRefused(t *testing.T) {
	s := newSite(t)
	s.send("POST /v1/users", `{"name":"ada","password":"correct horse battery"}`, "")

	for request, body := range map[string]string{
		"POST /v1/tenants":        `{"name":"a","name":"b"}`,
		"POST /v1/tenants/":       `{"name":"acme"}`,
		"POST /v1/users":          `{"name":"Ada","password":"correct horse battery"}`,
		"GET /v1/tasks?state=%zz": "",
		"POST /v1/tenants//":      `{"name":"c","quota":{"vm.cpu":{"unit":"COUNT","limit":1}}}`,
	} {
		if status, answer := s.send(request, body, ""); status < http.StatusBadRequest {
			t.Errorf("%s %s: got %d %s, want a refusal", request, body, status, answer)
		}
	}
}

func TestOwnClientsRefuseMistakes(t *testing.T) {
	s := newSite(t)
	s.run(1, "-n tenant create a --limits vmCpu=4COUNT", "did you mean")
	s.run(1, "-n tenant create Acme", "NameTaken")

	s.describe("{kind: Quota, name: more, tenant: acme, limits: {vmCpu: 4 COUNT}}")
	s.run(1, "apply -f DIR", "did you mean")
	if plan := s.plan().Plan; len(plan.Problems) == 0 {
		t.Errorf("got %+v for a program's files, want a problem", plan)
	}
}
