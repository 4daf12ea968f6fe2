package terraform

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/testutil/tofutest"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// site is an empty installation, and a workspace for it.
type site struct {
	*tofutest.Workspace
	world  *controltest.World
	client *client.Client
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

// newSite has some files of testdata, and has not applied them.
func newSite(t *testing.T, files ...string) *site {
	t.Parallel()
	s := &site{Workspace: tofutest.New(t, os.Getenv("PLEIAD_PROVIDER")), world: controltest.New(t, controltest.WithRestic)}
	s.world.Host("h1", 64*controltest.GiB, nil)
	c := s.world.Start().Controller
	server := httptest.NewTLSServer(api.New(api.Config{
		Services: api.ServicesOf(c), Store: s.world.Store, Authenticator: namedTokens{c.Accounts.Auth}, Audit: c.Audit,
		Logger: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError})),
	}))
	t.Cleanup(server.Close)
	fingerprint := client.Fingerprint(server.Certificate())
	s.client = must(client.New(client.Options{Endpoints: []string{server.URL}, Token: "admin", CAFingerprint: fingerprint}))
	t.Cleanup(s.client.Close)
	s.Write("context.json", fmt.Sprintf(`{"target": %q, "caFingerprint": %q, "token": "admin"}`, server.URL, fingerprint))
	s.Env = append(s.Env, "PLEIAD_CONFIG="+filepath.Join(s.Dir, "context.json"))

	s.Write("k8s.tar", string(archivetest.KubernetesOf(t, controltest.Version, []byte("root"))))
	s.Write("newer.tar", string(archivetest.KubernetesOf(t, controltest.NewerVersion, []byte("root"))))
	s.Write("db.tar", string(must(io.ReadAll(controltest.KindImage(t, "DB", "v1.0.0", string(must(os.ReadFile("testdata/kind.yaml"))))))))
	s.Write("provider.tf", tofutest.Requirement)
	for _, name := range files {
		s.Write(name, string(must(os.ReadFile(filepath.Join("testdata", name)))))
	}
	s.Run(0, "init")
	return s
}

// as returns an empty workspace of another user.
func (s *site) as(user string) *site {
	other := *s
	other.Workspace = tofutest.New(s.world.T, os.Getenv("PLEIAD_PROVIDER"))
	other.Env = append(other.Env, "PLEIAD_CONFIG="+filepath.Join(s.Dir, "context.json"), "PLEIAD_TOKEN="+user)
	other.Write("provider.tf", tofutest.Requirement)
	return &other
}

func (s *site) edit(name, old, text string) {
	s.world.T.Helper()
	if !strings.Contains(s.Read(name), old) {
		s.world.T.Fatalf("%s does not have %q", name, old)
	}
	s.Write(name, strings.Replace(s.Read(name), old, text, 1))
}

// byHand waits for a task that Terraform has not started.
func (s *site) byHand(task *types.Task, err error) {
	must(s.client.Tasks.Wait(s.world.T.Context(), must(task, err).ID, nil))
}

func all[T any](s *site, c *store.Collection[T]) []*T {
	objects, _, err := c.List(s.world.Store, store.Query{})
	return must(objects, err)
}

func (s *site) idOf(path string) string {
	return must(s.client.Files.Export(s.world.T.Context(), client.Filter{Field: "name", Value: path})).Documents[0].ObjectID
}

func (s *site) cluster() *model.Cluster { return all(s, store.Clusters)[0] }

// block returns a block with a line for each attribute.
func block(head string, attributes ...string) string {
	return head + " {\n" + strings.Join(attributes, "\n") + "\n}\n"
}
