package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/cli"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest/local"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// site is an installation, and a folder of files for it.
type site struct {
	*controltest.World
	controller *control.Controller
	server     *httptest.Server
	dir        string
	env        map[string]string
	stdin      io.Reader
}

// namedTokens takes a token for the name of a user.
type namedTokens struct{ api.Authenticator }

func (namedTokens) Authenticate(_ context.Context, token string) (model.Caller, error) {
	return model.Caller{Subject: token, Admin: token == "admin"}, nil
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// emptySite has the unregistered hosts h1 and h2, and the files of some images.
func emptySite(t *testing.T) *site { return siteWith(t, nil) }

func siteWith(t *testing.T, configure func(*controltest.World)) *site {
	s := &site{World: controltest.New(t, configure), dir: t.TempDir(), stdin: strings.NewReader("")}
	s.Host("h1", 64*controltest.GiB, nil)
	s.Host("h2", 64*controltest.GiB, nil)
	c := s.Start().Controller
	s.controller = c
	s.server = httptest.NewTLSServer(api.New(api.Config{
		Services: api.ServicesOf(c), Store: s.Store, Authenticator: namedTokens{c.Accounts.Auth}, Audit: c.Audit,
		Logger: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError})),
	}))
	t.Cleanup(s.server.Close)
	s.env = map[string]string{
		"PLEIAD_CONFIG": filepath.Join(t.TempDir(), "config.json"), "PLEIAD_TOKEN": "admin",
		"PLEIAD_TARGET": s.server.URL, "PLEIAD_FINGERPRINT": client.Fingerprint(s.server.Certificate()),
	}
	s.write("images/k8s", kubernetesImage(t, controltest.Version))
	s.write("images/newer", kubernetesImage(t, controltest.NewerVersion))
	s.write("images/db", string(must(io.ReadAll(controltest.KindImage(t, "DB", "v1.0.0", string(must(os.ReadFile("testdata/kind.yaml"))))))))
	return s
}

func kubernetesImage(t testing.TB, version string) string {
	return string(archivetest.KubernetesIn(t, version, archive.LXDSquashfs, []byte("root file system"),
		model.AddOn{Name: "balancer", Version: "v1", Description: "Balances."},
		model.AddOn{Name: "ingress", Version: "v1", Description: "Routes.", Requires: []string{"balancer"}, Values: []model.AddOnValue{
			{Name: "replicas", Type: "integer", Description: "Pods.", Default: "1", Maximum: 9},
		}}))
}

// newSite has applied testdata/base.yaml, and some documents in team.yaml.
func newSite(t *testing.T, documents ...string) *site {
	t.Parallel()
	s := emptySite(t)
	s.write("base.yaml", string(must(os.ReadFile("testdata/base.yaml"))))
	s.describe(documents...)
	s.apply()
	return s
}

// as returns the site for another user, with a folder of their own.
func (s *site) as(user string) *site {
	other := *s
	other.env, other.dir = maps.Clone(s.env), s.T.TempDir()
	other.env["PLEIAD_TOKEN"] = user
	return &other
}

func (s *site) client() *client.Client {
	c := must(client.New(client.Options{Endpoints: []string{s.server.URL}, Token: s.env["PLEIAD_TOKEN"], CAFingerprint: s.env["PLEIAD_FINGERPRINT"]}))
	s.T.Cleanup(c.Close)
	return c
}

func (s *site) write(name, content string) {
	s.T.Helper()
	path := filepath.Join(s.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)); err != nil {
		s.T.Fatal(err)
	}
}

func (s *site) describe(documents ...string) {
	s.write("team.yaml", strings.Join(documents, "\n---\n")+"\n# The end.\n")
}

// edit replaces a text in a file.
func (s *site) edit(name, old, text string) {
	s.write(name, strings.Replace(string(must(os.ReadFile(filepath.Join(s.dir, name)))), old, text, 1))
}

// run runs a command, in which DIR stands for the folder, and checks its exit code and parts of its output.
// A part that starts with ! must be absent.
func (s *site) run(code int, command string, parts ...string) (stdout string) {
	s.T.Helper()
	ctx, cancel := context.WithTimeout(s.T.Context(), 4*controltest.Timeout)
	defer cancel()
	var out, errs strings.Builder
	env := cli.Env{Stdin: s.stdin, Stdout: &out, Stderr: &errs, Getenv: func(name string) string { return s.env[name] }}
	got := cli.Run(ctx, env, strings.Fields(strings.ReplaceAll(command, "DIR", s.dir)))
	all := strings.ReplaceAll(out.String()+errs.String(), s.dir+"/", "")
	if got != code {
		s.T.Fatalf("%s: got exit code %d, want %d\n%s", command, got, code, all)
	}
	for _, part := range parts {
		if text, absent := strings.CutPrefix(part, "!"); strings.Contains(all, text) == absent {
			s.T.Errorf("%s: got the following, want %q\n%s", command, part, all)
		}
	}
	return out.String()
}

// apply also checks that the server then matches the files, and that the plan has predicted the quota.
func (s *site) apply(parts ...string) {
	s.T.Helper()
	plan := s.plan().Plan
	s.run(0, "apply -f DIR --prune --yes", parts...)
	s.run(0, "diff -f DIR --prune", "No changes")
	for _, q := range plan.Quotas {
		controltest.Await(s.World, store.Projects, fmt.Sprintf("the planned usage %+v", q), func() bool {
			own := must(store.Projects.Get(s.Store, s.idOf(q.Project))).ResourceTicket
			return model.QuotaOf(own.Limits, own.Usage).Items[q.Key].Usage == q.After
		})
	}
}

func (s *site) idOf(name string) string {
	return must(s.client().Files.Export(s.T.Context(), client.Filter{Field: "name", Value: name})).Documents[0].ObjectID
}

func (s *site) plan() client.Apply {
	set := must(local.Loader{Getenv: func(name string) string { return s.env[name] }}.Load(s.T.Context(), []string{s.dir})).Request(types.ModePrune)
	return client.Apply{Set: set, Plan: must(s.client().Files.Plan(s.T.Context(), set))}
}

func all[T any](s *site, c *store.Collection[T]) []*T {
	objects, _, err := c.List(s.Store, store.Query{})
	return must(objects, err)
}

func inProject(kind, name, fields string) string {
	return fmt.Sprintf("{kind: %s, name: %s, project: acme/web, %s}", kind, name, fields)
}

func cluster(name, fields string) string {
	return inProject("Cluster", name, "type: kubernetes, "+fields)
}

func vm(name, fields string) string {
	return inProject("VM", name, "image: k8s, diskFlavor: root, "+fields)
}

func disk(name string, gb int) string {
	return inProject("Disk", name, fmt.Sprint("flavor: ssd, sizeGb: ", gb))
}
