package api

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control"
	controltasks "github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// installation is a real controller. The API runs on another replica, and knows the callers
// system-administrator, system-operator and project-owner.
type installation struct {
	*controltest.World
	*society
	controller *controltest.Server
	config     Config
	log        *lockedWriter
}

func newInstallation(t *testing.T) *installation {
	in := &installation{World: controltest.New(t, nil), log: &lockedWriter{w: &strings.Builder{}}}
	config := in.Config("a")
	config.Logger = slog.New(slog.NewTextHandler(in.log, nil))
	in.controller = controltest.Run(control.New(config))
	in.Serve(in.controller)
	in.SetUp(in.controller, controltest.Memory(10), "h1")
	in.Update(func(tx *store.Tx) error {
		d, err1 := store.Deployments.Get(tx, "default")
		p, err2 := store.Projects.Get(tx, in.Project)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		d.RoleBindings = []model.RoleBinding{policy.Bind("system-administrator", model.RoleAdministrator), policy.Bind("system-operator", model.RoleOperator)}
		p.RoleBindings = []model.RoleBinding{policy.Bind("project-owner", model.RoleOwner)}
		return errors.Join(store.Deployments.Put(tx, d), store.Projects.Put(tx, p))
	})
	other := in.Controller("b")
	in.config = Config{Services: ServicesOf(other), Store: in.Store, Authenticator: realLogins{other.Accounts.Auth}, Audit: other.Audit,
		Status: func(context.Context) (model.SystemStatus, error) {
			return model.SystemStatus{}, errors.New("a broken gauge")
		}}
	in.society = &society{handler: New(in.config), ops: &calls{}}
	return in
}

// realLogins checks passwords for real, and takes a token for the name of a user.
type realLogins struct{ Authenticator }

func (realLogins) Authenticate(_ context.Context, token string) (model.Caller, error) {
	return model.Caller{Subject: token}, nil
}

// expect sends a request whose answer must match a pattern, and returns the answer.
func (in *installation) expect(caller, request, body, pattern string) string {
	in.T.Helper()
	_, text := in.send(caller, request, body)
	if !regexp.MustCompile(pattern).MatchString(text) {
		in.T.Errorf("%s as %s: got %s, want %s", request, caller, text, pattern)
	}
	return text
}

// firstEvent returns the first event of a task's stream.
func (in *installation) firstEvent(t *testing.T, caller, taskID string) string {
	server := httptest.NewServer(in.handler)
	defer server.Close()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+"/v1/tasks/"+taskID+"/events", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+caller)
	response, err := server.Client().Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "data:") {
			return lines.Text()
		}
	}
	return io.EOF.Error()
}

func TestOnlyAdministratorsSeeCauses(t *testing.T) {
	in := newInstallation(t)
	in.SetHook(func(_ context.Context, call sim.Call, _ sim.Moment) error {
		if call.Op == "CreateVM" {
			return errors.New(`"127.9.0.100" is not a unicast address at https://root:hunter2@vc.example`)
		}
		return nil
	})
	task, err := in.controller.Clusters.CreateCluster(t.Context(), in.Project, controltest.ClusterSpec("demo", 0))
	if err != nil {
		t.Fatal(err)
	}
	var reference string
	controltest.Await(in.World, store.Tasks, "the task to show the error", func() bool {
		now, err := store.Tasks.Get(in.Store, task.ID)
		if err == nil {
			reference = regexp.MustCompile(`[0-9a-f]{12}`).FindString(now.Steps[1].Progress)
		}
		return reference != ""
	})
	controltest.Await(in.World, controltasks.StoredCauses, "the cause to reach the other replica", func() bool { return in.config.Causes.Cause(reference) != "" })

	const cause = `\"127.9.0.100\" is not a unicast address at https://(omitted)@vc.example`
	hidden := fmt.Sprintf("an internal error occurred (reference %s)", reference)
	shown := fmt.Sprintf("an internal error occurred: %s (reference %s)", cause, reference)
	for caller, want := range map[string]string{"system-administrator": shown, "system-operator": hidden, "project-owner": hidden} {
		for _, text := range []string{
			in.expect(caller, "GET /v1/tasks/"+task.ID, "", ""),
			in.expect(caller, "GET /v1/clusters/"+task.Entity.ID+"/vms", "", ""),
			in.firstEvent(t, caller, task.ID),
		} {
			if !strings.Contains(text, want) || want == hidden && strings.Contains(text, "unicast") {
				t.Errorf("%s: got %s, want %s", caller, text, want)
			}
		}
	}
	in.log.mu.Lock()
	log := fmt.Sprint(in.log.w)
	in.log.mu.Unlock()
	if !regexp.MustCompile("reference=" + reference + ".*unicast").MatchString(log) {
		t.Errorf("got the log\n%s\nwant a line with the reference and the cause", log)
	}
	in.expect("system-administrator", "GET /v1/status", "", `occurred: a broken gauge \(reference \w+\).*"requestId"`)
	in.expect("system-operator", "GET /v1/status", "", `occurred \(reference \w+\).*"requestId"`)
}

func TestWhatTheAPIAddsForPeople(t *testing.T) {
	in := newInstallation(t)
	const admin = "system-administrator"
	host := "/v1/hosts/" + in.Hosts[0]
	in.expect(admin, "GET "+host, "", `"effectiveCpuOvercommit":4\b`)
	in.expect(admin, "PATCH /v1/deployments/default", `{"cpuOvercommit":8}`, "COMPLETED")
	in.expect(admin, "GET "+host, "", `"effectiveCpuOvercommit":8\b`)
	in.expect(admin, "PATCH "+host, `{"cpuOvercommit":1.5}`, "COMPLETED")
	in.expect(admin, "GET "+host, "", `"cpuOvercommit":1.5,"effectiveCpuOvercommit":1.5`)

	zone := in.Done(in.controller.Hosts.CreateZone(t.Context(), model.ZoneCreateSpec{Name: "north"}))
	in.expect(admin, "DELETE /v1/availabilityzones/"+zone, "", `"entityName":"north"`)
	in.expect(admin, "GET /v1/tasks?entityId="+zone, "", `"entityName":"north".*"entityName":"north"`)

	in.expect("", "POST /v1/auth/login", `{"username":"mallory","password":"x"}`, "LoginFailed")
	in.expect(admin, "GET /v1/audit?operation=login", "", `"user":"mallory","attemptedUser":"mallory"`)

	in.expect("", "GET /v1/auth", "", `"setupRequired":true`)
	link := regexp.MustCompile(`"token":"\w+"`).FindString(in.expect(admin, "POST /v1/setup/links", "", "expiresTime"))
	in.expect("", "POST /v1/setup", `{`+link+`,"name":"ada","password":"correct horse battery"}`, "COMPLETED")
	in.expect("", "POST /v1/setup/check", `{`+link+`}`, "SetupLinkUsed")
	in.expect("", "GET /v1/auth", "", `^\{"enabled":false\}`)
	in.expect("ada", "GET /v1/setup", "", `"ready":true`)
	in.expect("ada", "POST /v1/setup/links", "", "SetupNotRequired")

	in.expect(admin, "POST /v1/deployments/default/pause_system", "", "COMPLETED")
	create := "POST /v1/projects/" + in.Project + "/clusters"
	in.expect(admin, create, `{}`, `"action":"run 'pleiad deployment resume'"`)
	in.expect("project-owner", create, `{}`, `"action":"ask an operator to run 'pleiad deployment resume'"`)
}
