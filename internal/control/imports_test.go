package control_test

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// importWorld has a cluster whose kind can import. The tests act for its script.
type importWorld struct {
	*logWorld
	// requests gets the script's input, and results takes its result.
	requests chan string
	results  chan error
}

func newImportWorld(t *testing.T) *importWorld {
	t.Helper()
	w := &importWorld{&logWorld{kindWorld: newKindWorld(t)}, make(chan string, 100), make(chan error, 100)}
	w.Nodes.Output = func(_ bootstrap.Bootstrap, step plan.Step) string {
		return map[string]string{"action": "roles are left out\n"}[step.ID]
	}
	w.Nodes.Do = func(ctx context.Context, _ bootstrap.Bootstrap, step plan.Step) error {
		if step.ID != "action" {
			return nil
		}
		if command := strings.Join(slices.Concat(step.Command.Argv, step.Command.Env), " "); strings.Contains(command, "hunter2") {
			t.Errorf("got the password in %s", command)
		}

		w.requests <- string(step.Command.Stdin)
		select {
		case err := <-w.results:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	w.Done(w.upload("CACHE", "v1.0.0", cache, "ready:", "import: load, ready:"))
	w.cluster = w.create(model.ClusterCreateSpec{Name: "db", Type: "CACHE"})
	w.node = controltest.ListNodes(w.World, w.cluster)[0].ID
	return w
}

func (w *importWorld) start(spec model.ClusterImportSpec) (*model.Task, error) {
	return w.s.Imports.Import(w.T.Context(), w.cluster, spec)
}

func (w *importWorld) send(clusterID, content string) (*model.Task, error) {
	return w.s.Imports.Upload(w.T.Context(), clusterID, strings.NewReader(content))
}

func (w *importWorld) hasPassword() bool {
	all, err := clusters.Passwords(w.Store, w.cluster)
	w.check(err)
	return slices.Contains(all, "hunter2")
}

func TestImportKeepsThePasswordOnlyWhileItRuns(t *testing.T) {
	for name, end := range map[string]func(*importWorld, *model.Task){
		"success": func(w *importWorld, task *model.Task) {
			w.results <- nil
			w.Done(task, nil)
		},
		"failure": func(w *importWorld, _ *model.Task) { w.results <- errors.New("it is too new") },
		"cancel":  func(w *importWorld, task *model.Task) { w.Done(w.s.CancelTask(w.T.Context(), task.ID)) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newImportWorld(t)
			task, err := w.start(model.ClusterImportSpec{URL: "redis://me@[::1]:7000/shop?tls=on", Password: "hunter2"})
			w.check(err)

			const want = `{"scheme":"redis","host":"::1","port":7000,"user":"me","path":"shop","options":{"tls":"on"},"password":"hunter2"}`
			if got := <-w.requests; got != want || !w.hasPassword() {
				t.Errorf("got the request %s, want %s", got, want)
			}

			end(w, task)
			controltest.Await(w.World, clusters.Secrets, "the password to go", func() bool { return !w.hasPassword() })
		})
	}
}

func TestOnlyTheImportingNodeReadsTheFile(t *testing.T) {
	w, ctx := newImportWorld(t), t.Context()
	other := w.create(model.ClusterCreateSpec{Name: "other", Type: "CACHE"})
	foreign, err := w.send(other, "theirs")
	w.check(err)
	_, err = w.start(model.ClusterImportSpec{FileID: foreign.ID})
	w.refused(err, model.CodeBackupNotFound)

	replaced, err := w.send(w.cluster, "first")
	w.check(err)
	upload, err := w.send(w.cluster, "second")
	w.check(err)
	dir := string(w.s.Imports.Files.Dir)
	if stored, err := os.ReadFile(filepath.Join(dir, upload.ID)); err != nil || strings.Contains(string(stored), "second") {
		t.Errorf("got %q and %v, want an encrypted file", stored, err)
	}
	if _, err := os.Stat(filepath.Join(dir, replaced.ID)); err == nil {
		t.Error("got the first upload, want only the second")
	}
	w.refused(w.s.Imports.Download(ctx, w.node, upload.ID, io.Discard), model.CodeAccessForbidden)

	task, err := w.start(model.ClusterImportSpec{FileID: upload.ID, Check: true})
	w.check(err)
	<-w.requests
	var got strings.Builder
	w.check(w.s.Imports.Download(ctx, w.node, upload.ID, &got))
	w.refused(w.s.Imports.Download(ctx, w.node, foreign.ID, io.Discard), model.CodeAccessForbidden)
	w.refused(w.s.Imports.Download(ctx, controltest.ListNodes(w.World, other)[0].ID, upload.ID, io.Discard), model.CodeAccessForbidden)

	w.results <- nil
	w.Done(task, nil)
	done, err := store.Tasks.Get(w.Store, task.ID)
	w.check(err)
	if warnings := done.Steps[0].Warnings; got.String() != "second" || len(warnings) != 1 || warnings[0].Message != "roles are left out" {
		t.Errorf("got the file %q and the warnings %v, want the second and the script's line", &got, warnings)
	}
}

func TestBadImportsAreRefused(t *testing.T) {
	w := newImportWorld(t)
	for want, spec := range map[string]model.ClusterImportSpec{
		"either a fileId or a url":   {},
		"must not have the password": {URL: "postgresql://me:hunter2@old/shop"},
		"--password-file":            {URL: "postgresql://me@old/shop?password=hunter2"},
		"must name one server":       {URL: "postgresql://me@%2Frun%2Fpostgresql/shop"},
		"only a running server":      {FileID: "file", Follow: true},
	} {
		_, err := w.start(spec)
		checkRefusal(t, err, want)
		if err != nil && strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got the password in %v", err)
		}
	}

	w.s.Imports.Files.Limit = 5
	_, err := w.send(w.cluster, "too long")
	w.refused(err, model.CodeQuotaError)

	_, err = w.send(w.create(smallQueue("queue", nil)), "dump")
	w.refused(err, model.CodeUnsupported)
}
