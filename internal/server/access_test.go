package server

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"golang.org/x/oauth2"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/cli"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// person runs the command line with a context file of their own.
type person struct {
	t      *testing.T
	env    map[string]string
	output strings.Builder
	// reads is called with each piece of output, if it is set.
	reads func(text string)
}

func (r *running) person(t *testing.T) *person {
	p := &person{t: t, env: map[string]string{"HOME": t.TempDir()}}
	p.does("target set "+r.url+" --fingerprint "+r.fingerprint, "")
	return p
}

func (p *person) Write(text []byte) (int, error) {
	if p.reads != nil {
		p.reads(string(text))
	}
	return p.output.Write(text)
}

// run runs a command whose output must match a pattern. It answers all questions with the password.
func (p *person) run(line, pattern string, want int) string {
	p.t.Helper()
	p.output.Reset()
	env := cli.Env{Stdin: strings.NewReader(strings.Repeat(idptest.Password+"\n", 3)), Stdout: p, Stderr: p, Getenv: func(name string) string { return p.env[name] }}
	code := cli.Run(p.t.Context(), env, strings.Split(line, " "))
	if code != want || !regexp.MustCompile(pattern).MatchString(p.output.String()) {
		p.t.Fatalf("pleiad %s: got exit code %d and\n%s\nwant %d and %s", line, code, &p.output, want, pattern)
	}
	return strings.TrimSpace(p.output.String())
}

func (p *person) does(line, pattern string) string {
	p.t.Helper()
	return p.run(line, pattern, cli.ExitOK)
}

func (p *person) cannot(line, pattern string) {
	p.t.Helper()
	p.run(line, pattern, cli.ExitError)
}

// A company sets up its teams on one replica, and they work on another.
func TestCompany(t *testing.T) {
	t.Parallel()
	sso, dir := idptest.StartOIDC(t, ""), t.TempDir()
	endpoint, _ := startEtcd(t)
	o := Options{EtcdEndpoints: []string{endpoint}, SealKey: filepath.Join(dir, "seal.key"),
		IdentityProviders: filepath.Join(dir, "providers.yaml"), AuditLog: filepath.Join(dir, "audit.log"), Advertise: []string{"127.0.0.1"}}
	check(t, os.WriteFile(o.IdentityProviders, []byte(sso.Config), 0o600))
	one, two := start(t, o), start(t, o)
	first, root, ada, ci := one.person(t), one.person(t), two.person(t), one.person(t)

	first.does("target login --token-file "+filepath.Join(one.dir, "admin.token"), "")
	first.does("user create root", "")
	first.does("access grant root administrator system", "")
	root.cannot("target login -u root -p wrong", "LoginFailed")
	root.does("target login -u root", "Login successful")
	for line := range strings.Lines(root.does("-n auth token list --subject admin", "admin.token of")) {
		root.does("auth token revoke "+strings.Fields(line)[0], "")
	}
	first.cannot("tenant list", "revoked")
	for _, tenant := range []string{"rival", "acme"} {
		root.does("-n tenant create "+tenant, "")
		root.does("tenant set "+tenant, "")
		root.does("-n resource-ticket create -n gold -l vm\t10\tCOUNT", "")
		root.does("-n project create -n web -r gold -p 50", "")
	}
	ci.env["PLEIAD_TOKEN"] = root.does("-n auth show-login-token", "")
	ci.cannot("cluster list", "no tenant is set; choose one of rival, acme")
	root.does(`access grant sso\dev owner project/web`, "")

	sso.SetGroups("dev")
	var browser sync.WaitGroup
	defer browser.Wait()
	ada.reads = func(text string) {
		if _, code, ok := strings.Cut(text, "enter the code "); ok {
			sso.EnterCode(t, strings.TrimSpace(code))
		} else if _, page, ok := strings.Cut(text, "browser at "); ok {
			browser.Go(func() {
				if r, err := sso.Browser.Get(strings.TrimSpace(page)); err != nil || r.Body.Close() != nil {
					t.Errorf("the browser got %v", err)
				}
			})
		}
	}
	ada.does("target login --device-code", "enter the code")
	ci.env["PLEIAD_TOKEN"] = ada.does("-n auth show-login-token", "")
	ci.does("auth whoami", `sso:ada@example.com\nGroups: +sso\\dev`)
	ada.does("target logout", "")
	ci.cannot("auth whoami", "revoked")
	ada.env["BROWSER"] = "true"
	ada.does("target login", "with your browser")
	ada.does("tenant list", "(?s)acme.*Total: 1")
	ada.cannot("tenant set rival", "there is no tenant")
	ada.does("project list", "web")
	ada.does("auth can-i create cluster", "yes")
	ada.cannot("auth can-i create project", "role owner on tenant acme")
	ada.cannot("auth can-i delete disk/data", `there is no .*disk "data"`)
	ada.does("project set web", "")
	ada.does("auth can-i create project/web", "yes")
	ada.cannot("auth can-i delete project/web", `(?s)^no\n.*permission "delete".*role owner on tenant acme`)
	ada.cannot("access grant root administrator project/web", "must be viewer, contributor or owner")
	for principal, want := range map[string]string{
		"bob": `(?s)no local user "bob".*sso:bob`, "Root": "mean root", "ada@sso": "mean sso:ada", "a+b": "not a valid name",
		`ssso\dev`: "one of: sso", "sso:": "not a valid name", "serviceaccount:ci": "TENANT/PROJECT/NAME",
	} {
		ada.cannot("access grant "+principal+" viewer project/web", want)
	}
	ada.cannot("audit list", "AccessForbidden")

	ada.does("service-account create ci --role viewer", "")
	ada.does("task list", "CREATE_SERVICE_ACCOUNT +ci +COMPLETED .* sso:ada@example.com")
	ci.env["PLEIAD_TOKEN"] = ada.does("-n service-account create-token ci --name deploy", "^pleiad_")
	ci.does("cluster list -t acme -p web", "Total: 0")
	ci.cannot("service-account create-token ci -t acme -p web", "AccessForbidden")
	ada.does("auth token list", "serviceaccount:acme/web/ci +deploy .* UTC .* UTC")
	ada.does("auth token revoke deploy", "")
	ci.cannot("tenant list", "revoked")
	ci.env["PLEIAD_TOKEN"] = ada.does("-n service-account create-token ci", "")
	root.cannot("-n project delete web", "1 service account")
	ada.does("-n service-account delete ci", "")
	ada.does("service-account create ci", "") // a namesake inherits neither tokens nor roles
	ci.cannot("tenant list", "revoked")
	root.does("user create bob", "")
	ada.does("access grant bob viewer project/web", "")
	root.does("-n user delete bob", "")
	ada.does("access list project/web", "Total: 1")
	root.does(`tenant set-security-groups acme sso\ops,sso\leads`, "")
	ada.does("access list project/web", "Roles on tenant/acme, system also apply")
	root.does("access list project/web", `(?s)dev +owner +project/web.*ops +owner +tenant/acme \(security group\).*root +administrator +system`)
	root.cannot(`access revoke sso\ops owner project/web`, "inherits the role owner from tenant/acme")
	root.does(`access revoke sso\ops owner tenant/acme`, "")
	root.does("access list tenant/acme", "(?s)leads.*Total: 2")
	root.cannot(`access revoke sso\deb owner project/web`, "was not granted")
	root.does(`access revoke sso\dev owner project/web`, "")
	ada.cannot("cluster list", "ProjectNotFound")

	root.does("audit list --user sso:ada@example.com --since 1h", `127.0.0.1 +modifyProjectIam +project/web +201 +{"principal":"bob"`)
	root.does("audit list --operation login", "LoginFailed +root")
	root.does("audit list --user root --since 7d", "LoginFailed +root")
	root.does("audit list --since 2999-01-01", "Total: 0")
	root.does("audit list --object bob", "(?s)createUser.*deleteUser")
	root.does("audit list --since 2999-01-01T00:00:00Z", "Total: 0")
	exported, err := os.ReadFile(o.AuditLog)
	check(t, err)
	root.does("audit list", fmt.Sprintf("Total: %d\n", bytes.Count(exported, []byte("\n"))))
	if secret := regexp.MustCompile("pleiad_|eyJ|" + idptest.Password).Find(exported); secret != nil {
		t.Errorf("the audit log contains %q", secret)
	}
	root.does("auth rotate-signing-key", "")
	root.does("auth change-password", "log in again")
	root.cannot("tenant list", "revoked")
}

// Photon's clients fetch the CA, and then use the grants of OAuth 2.0.
func TestLightwave(t *testing.T) {
	t.Parallel()
	r := start(t, Options{})
	_, err := r.client(t).Users.Create(t.Context(), types.UserCreateSpec{Name: "ada", Password: idptest.Password})
	check(t, err)
	clientWith := func(c *tls.Config) *http.Client {
		return &http.Client{Transport: &http.Transport{TLSClientConfig: c, DisableKeepAlives: true}}
	}
	answer, err := clientWith(&tls.Config{InsecureSkipVerify: true}).Get(r.url + "/afd/vecs/ssl")
	check(t, err)
	var certificates [1]struct{ Encoded string }
	check(t, errors.Join(json.NewDecoder(answer.Body).Decode(&certificates), answer.Body.Close()))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(certificates[0].Encoded))

	ctx := context.WithValue(t.Context(), oauth2.HTTPClient, clientWith(&tls.Config{RootCAs: roots}))
	c := oauth2.Config{Endpoint: oauth2.Endpoint{TokenURL: r.url + "/openidconnect/token", AuthStyle: oauth2.AuthStyleInParams}}
	if _, err := c.PasswordCredentialsToken(ctx, "ada", "wrong"); !strings.Contains(fmt.Sprint(err), `"invalid_grant"`) {
		t.Errorf("wrong password: got %v, want invalid_grant", err)
	}
	token, err := c.PasswordCredentialsToken(ctx, "ada", idptest.Password)
	check(t, err)
	answer, err = c.Client(ctx, &oauth2.Token{RefreshToken: token.RefreshToken}).Get(r.url + "/tenants")
	check(t, err)
	if answer.Body.Close(); answer.StatusCode != http.StatusOK {
		t.Errorf("with a refreshed token: got %s, want 200", answer.Status)
	}
}

// createCluster starts to create acme/web/demo with one node, and returns the administrator.
func (r *running) createCluster(t *testing.T, fleet *sim.Fleet) *person {
	fleet.AddHost("h", sim.DefaultFacts(64, 1<<40, 1<<50))
	admin := r.person(t)
	admin.does("target login --token-file "+filepath.Join(r.dir, "admin.token"), "")
	image := filepath.Join(t.TempDir(), "node")
	check(t, os.WriteFile(image, archivetest.Kubernetes(t, []byte("root")), 0o600))
	for _, line := range []string{
		"host create --address h --driver sim", "image create " + image, "deployment enable-cluster-type -k KUBERNETES -i node",
		"subnet create -n net --portgroups vmnet --cidr 100.64.0.0/24 --gateway 100.64.0.1",
		"tenant create acme", "tenant set acme", "resource-ticket create -n gold -l vm\t10\tCOUNT",
		"project create -n web -r gold -p 50", "cluster create -p web -n demo -k KUBERNETES -c 0 --no-wait",
	} {
		admin.does("-n "+line, "")
	}
	return admin
}

func TestRolesOnOneCluster(t *testing.T) {
	t.Parallel()
	fleet := sim.New()
	defer fleet.Close()
	r := startWith(t, fleet, Options{Advertise: []string{"127.0.0.1"}})
	admin, bob := r.createCluster(t, fleet), r.person(t)
	bob.env["PLEIAD_TOKEN"] = admin.does("-n auth token create --subject bob", "")
	bob.does("tenant list", "Total: 0")
	admin.does("access grant bob viewer vm/demo-master-0 -p web", "")
	bob.does("tenant set acme", "")
	bob.does("project set web", "")
	bob.does("-n vm show demo-master-0", "100.64.0.")
	bob.does("cluster list", "Total: 0")
	admin.does("access revoke bob viewer vm/demo-master-0 -p web", "")
	admin.does("access grant bob contributor cluster/demo -p web", "")
	bob.does("cluster show demo", "demo-master-0")
	bob.cannot("-n cluster create -n more -k KUBERNETES", "role contributor on project web")
	bob.does("-n cluster delete demo", "") // he follows the task although his role ends with the cluster
	bob.does("tenant list", "Total: 0")
}
