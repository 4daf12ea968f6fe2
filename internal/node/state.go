package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// stateDir is the directory with the agent's state.
const stateDir = "/var/lib/pleiad"

// Files in the state directory. All have mode 0600.
const (
	fileLock      = "lock"
	fileBootstrap = "bootstrap.json"
	fileKey       = "node.key"
	fileCert      = "node.crt"
	fileCA        = "ca.crt"
	filePlan      = "plan.json"
	fileResults   = "results.json"
	// fileControllers contains the last known list of controllers.
	fileControllers = "controllers.json"
)

// state is the state directory. Every write is atomic and on disk when it returns. Only one
// goroutine may write to a file at a time.
type state struct {
	dir  string
	lock *os.File
}

// openState creates and locks the directory. Without the lock, two agents could run the same steps.
func openState(dir string) (*state, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("state directory: %w", err)
	}
	if err := os.Chmod(dir, 0o700); err != nil {
		return nil, fmt.Errorf("state directory: %w", err)
	}
	f, err := os.OpenFile(filepath.Join(dir, fileLock), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("state directory: %w", err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(fmt.Errorf("another agent is using %s: %w", dir, err), f.Close())
	}
	return &state{dir: dir, lock: f}, nil
}

func (s *state) close() error { return s.lock.Close() }

// read returns a file's content, or nil if the file does not exist.
func (s *state) read(name string) ([]byte, error) {
	b, err := os.ReadFile(filepath.Join(s.dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return b, err
}

func (s *state) write(name string, content []byte) error {
	_, err := writeFile(filepath.Join(s.dir, name), content, 0o600)
	return err
}

// forget deletes everything but the lock. It deletes the bootstrap document last, as that
// identifies the node: after a crash in between, the next start notices the difference and
// continues.
func (s *state) forget() error {
	for _, name := range []string{filePlan, fileResults, fileControllers, fileCert, fileCA, fileKey, fileBootstrap} {
		if err := os.Remove(filepath.Join(s.dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return atomicfile.Sync(s.dir)
}

// bootstrap returns the saved document; ok is false if there is none.
func (s *state) bootstrap() (b bootstrap.Bootstrap, ok bool, err error) {
	raw, err := s.read(fileBootstrap)
	if err != nil || raw == nil {
		return b, false, err
	}
	if b, err = bootstrap.Parse(raw); err != nil {
		return b, false, fmt.Errorf("%s: %w", filepath.Join(s.dir, fileBootstrap), err)
	}
	return b, true, nil
}

func (s *state) saveBootstrap(b bootstrap.Bootstrap) error {
	raw, err := json.Marshal(b)
	if err != nil {
		return err
	}
	return s.write(fileBootstrap, raw)
}

// controllers returns the URLs that were saved last. Errors are only logged, because the bootstrap
// document contains URLs as well.
func (s *state) controllers(log *slog.Logger) (urls []string) {
	raw, err := s.read(fileControllers)
	if err == nil && raw != nil {
		err = json.Unmarshal(raw, &urls)
	}
	if err != nil {
		log.Warn("cannot use the saved controllers", "error", err)
		return nil
	}
	return urls
}

func (s *state) saveControllers(urls []string) error {
	raw, err := json.Marshal(urls)
	if err != nil {
		return err
	}
	return s.write(fileControllers, raw)
}

// loadPlan returns the saved plan and results. The plan is nil if there is none, or if this
// version cannot read it, because the controller will send it again. Results exist only
// here, so if they are invalid, loadPlan returns an error.
func (s *state) loadPlan(log *slog.Logger) (*plan.Plan, []plan.StepResult, error) {
	raw, err := s.read(fileResults)
	if err != nil {
		return nil, nil, err
	}
	var results []plan.StepResult
	if raw != nil {
		if err := json.Unmarshal(raw, &results); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", filepath.Join(s.dir, fileResults), err)
		}
	}
	if raw, err = s.read(filePlan); err != nil || raw == nil {
		return nil, results, err
	}
	p, err := plan.Parse(raw)
	if err != nil {
		log.Warn("cannot use the saved plan; waiting for one from a controller", "error", err)
		return nil, results, nil
	}
	return &p, results, nil
}

func (s *state) savePlan(p plan.Plan) error {
	raw, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return s.write(filePlan, raw)
}

func (s *state) saveResults(r []plan.StepResult) error {
	raw, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return s.write(fileResults, raw)
}
