package api

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

type fakeWebhooks struct{ *calls }

func (f fakeWebhooks) CreateSystemWebhook(_ context.Context, s model.WebhookCreateSpec) (*model.Task, error) {
	return f.record("CreateSystemWebhook " + s.Name)
}

func (f fakeWebhooks) CreateProjectWebhook(_ context.Context, id string, s model.WebhookCreateSpec) (*model.Task, error) {
	return f.record("CreateProjectWebhook " + id + " " + s.Name)
}

func (f fakeWebhooks) CreateClusterWebhook(_ context.Context, id string, s model.WebhookCreateSpec) (*model.Task, error) {
	return f.record("CreateClusterWebhook " + id + " " + s.Name)
}

func (f fakeWebhooks) TestWebhook(_ context.Context, id string) (*model.Task, error) {
	return f.record("TestWebhook " + id)
}

func (f fakeWebhooks) DeleteWebhook(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteWebhook " + id)
}

func (fakeWebhooks) Delivery(string) (model.WebhookDelivery, error) {
	return model.WebhookDelivery{}, nil
}

func TestWebhooksKeepTheirSecrets(t *testing.T) {
	in := newInstallation(t)
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "hunter2", http.StatusGone) }))
	defer receiver.Close()
	const admin, operator, owner = "system-administrator", "system-operator", "project-owner"
	var answers []string
	expect := func(caller, request, body, pattern string) string {
		t.Helper()
		answers = append(answers, in.expect(caller, request, body, pattern))
		return answers[len(answers)-1]
	}
	create := func(caller, request, body string) string {
		t.Helper()
		return "/v1/webhooks/" + regexp.MustCompile(`"entity":\{"id":"([^"]+)`).FindStringSubmatch(expect(caller, request, body, "COMPLETED"))[1]
	}
	spec := fmt.Sprintf(`{"name":"chat","url":"%s/hunter2","secret":"hunter2-hunter2-hunter2"}`, receiver.URL)
	inProject := "POST /v1/projects/" + in.Project + "/webhooks"

	expect(owner, inProject, spec, "may not connect to 127.0.0.1.*--webhook-networks")
	expect(owner, "PATCH /v1/deployments/default", `{"webhookNetworks":["127.0.0.1"]}`, "AccessForbidden")
	expect(operator, "PATCH /v1/deployments/default", `{"webhookNetworks":["127.0.0.1"]}`, "COMPLETED")
	own, system := create(owner, inProject, spec), create(operator, "POST /v1/webhooks", spec)
	expect(owner, inProject, spec, "NameTaken")
	for _, body := range []string{
		`{"name":"a","url":"hunter2"}`, `{"name":"a","url":"https://a:hunter2/"}`, `{"name":"a","url":"https://a","secret":"hunter2"}`,
		`{"url":"https://a/hunter2"}`, `{"name":"a","url":["hunter2"]}`, `{"name":"a","url":"https://a/hunter2","more":1}`,
	} {
		expect(owner, inProject, body, "Invalid")
	}

	expect(owner, "GET /v1/webhooks", "", `^\{"items":\[\{[^{]*"projectId":"[^{]*"host":"127.0.0.1:\d+","signed":true,"delivery":\{[^{]*\}\}\]`)
	expect("stranger", "GET /v1/webhooks", "", `"items":\[\]`)
	for _, request := range []string{"GET " + system, "POST " + system + "/test", "DELETE " + system} {
		expect(owner, request, "", "WebhookNotFound")
	}
	expect(owner, "POST "+own+"/test", "", "WebhookFailed.*answered 410 Gone")
	expect(owner, "DELETE "+own, "", "COMPLETED")
	expect(admin, "GET /v1/audit?user="+owner, "", `createProjectWebhook.*host\\":\\"127.0.0.1.*testWebhook.*deleteWebhook`)
	expect(admin, "GET /v1/audit?user="+operator, "", `webhookNetworks.*createSystemWebhook`)
	expect(admin, "GET /v1/tasks", "", "DELETE_WEBHOOK")

	in.log.mu.Lock()
	defer in.log.mu.Unlock()
	for _, text := range append(answers, fmt.Sprint(in.log.w)) {
		if strings.Contains(text, "hunter2") {
			t.Errorf("got %s, want no secret in it", text)
		}
	}
}
