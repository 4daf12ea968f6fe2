package api

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/setup"
)

// fakeSetup is an installation whose only host is suspended.
type fakeSetup struct{ *calls }

func (fakeSetup) SetupRequired() (bool, error) { return false, nil }
func (fakeSetup) CheckSetupLink(string) error  { return nil }

func (f fakeSetup) NewSetupLink(context.Context) (model.SetupLink, error) {
	_, err := f.record("NewSetupLink")
	return model.SetupLink{Token: "link"}, err
}

func (f fakeSetup) CreateFirstAdministrator(_ context.Context, s model.SetupSpec) (*model.Task, error) {
	return f.record("CreateFirstAdministrator " + s.Name)
}

func (fakeSetup) Installation(string) (setup.Installation, error) {
	host := &model.Host{Meta: model.Meta{Name: "rack-7"}, State: model.HostSuspended, UsageTags: []string{model.UsageCloud}}
	return setup.Installation{Hosts: []*model.Host{host}}, nil
}

func TestSetupStatusDependsOnRole(t *testing.T) {
	s := newSociety()
	for caller, want := range map[string]string{
		"system-operator": `"command":"pleiad host resume rack-7"`,
		"system-auditor":  `"action":"ask an operator to run: pleiad host resume rack-7"`,
		"project-viewer":  `{"id":"project","done":true,"message":"1 project"}`,
		"no-role":         `"message":"you have no role on a project"`,
	} {
		_, text := s.send(caller, "GET /v1/setup", "")
		if !strings.Contains(text, want) || strings.Contains(text, "rack-7") != strings.HasPrefix(caller, "system") {
			t.Errorf("%s: got %s, want %s, and the host only with a role on the system", caller, text, want)
		}
	}
}

func TestSetupIsAuditedWithoutSecrets(t *testing.T) {
	s := newSociety()
	const body = `{"token":"secret-token","name":"ada","password":"secret-password"}`
	s.send("", "POST /v1/setup", body)
	accepted := s.audit
	s.ops.fail = model.Errorf(model.CodeSetupLinkUsed, "used")
	s.send("", "POST /v1/setup", body)
	if len(accepted) != 1 || accepted[0].User != "ada" || accepted[0].Operation != "setUp" {
		t.Errorf("got %+v, want one entry of ada", accepted)
	}
	if len(s.audit) != 1 || s.audit[0].User != "" || s.audit[0].AttemptedUser != "ada" || s.audit[0].Error != model.CodeSetupLinkUsed {
		t.Errorf("got %+v, want one refused attempt", s.audit)
	}
	if text := string(mustJSON(t, append(accepted, s.audit...))); strings.Contains(text, "secret") {
		t.Errorf("got %s, want no secret", text)
	}
}

func TestSetupIsLimitedLikeLogins(t *testing.T) {
	f, now := newFixture(t), time.Now()
	f.api.limits.now = func() time.Time { return now }
	for range f.api.limits.logins.Burst {
		checkStatus(f, f.do("POST", "/v1/setup/check", "", `{"token":"t"}`), http.StatusOK)
	}
	_ = f.refused(f.do("POST", "/v1/setup/check", "", `{"token":"t"}`), http.StatusTooManyRequests, model.CodeTooManyRequests)
	_ = f.refused(f.do("POST", "/v1/setup", "", `{"token":"t","name":"a","password":"p"}`), http.StatusTooManyRequests, model.CodeTooManyRequests)
}
