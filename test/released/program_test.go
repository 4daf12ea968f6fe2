package released

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// callTimeout limits a command or a request. It only ends a test that hangs.
const callTimeout = time.Minute

// run returns the standard output of a program that must succeed.
func run(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return string(out)
}

// A program is pleiad with the probe.
type program struct{ source, binary string }

// build compiles a source tree without changing it. A release's directory in testdata can replace
// those files of the probe that do not compile with its packages.
func build(t *testing.T, source, version string) *program {
	t.Helper()
	absolute := func(path string) string {
		path, err := filepath.Abs(path)
		check(t, err)
		return path
	}
	dir := t.TempDir()
	p, files := &program{absolute(source), filepath.Join(dir, "pleiad")}, map[string]string{}
	for _, file := range append(glob(t, "testdata", "probe", "*.go"), glob(t, "testdata", version, "probe", "*.go")...) {
		text := read(t, file)
		if len(glob(t, p.source, "internal", "rules")) == 0 { // v0.6.0 and earlier
			text = strings.ReplaceAll(text, "internal/rules/", "internal/")
		}

		copied := filepath.Join(dir, filepath.Base(file))
		check(t, os.WriteFile(copied, []byte(text), 0o600))
		files[filepath.Join(p.source, "cmd", "pleiad", "probe_"+filepath.Base(file))] = copied
	}
	overlay, err := json.Marshal(map[string]any{"Replace": files})
	check(t, err)
	overlayFile := filepath.Join(dir, "overlay.json")
	check(t, os.WriteFile(overlayFile, overlay, 0o600))
	run(t, p.source, "go", "build", "-overlay", overlayFile, "-buildvcs=false", "-ldflags=-s -w", "-o", p.binary, "./cmd/pleiad")
	return p
}

// An installation is a running server, and a user of its command line.
type installation struct {
	binary, dir, url, token string
	client                  *http.Client
	toProbe                 io.Writer
	fromProbe               *bufio.Scanner

	variables map[string]string
	// failures are the lines of the scenario that did not end as it expects.
	failures []string
}

func (p *program) start(t *testing.T) *installation {
	t.Helper()
	s := &installation{binary: p.binary, dir: t.TempDir()}
	cmd := exec.CommandContext(t.Context(), p.binary, "probe-serve", s.dir)
	cmd.Stderr = t.Output()
	stdout, err := cmd.StdoutPipe()
	check(t, err)
	s.toProbe, err = cmd.StdinPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the context kills it
	s.fromProbe = bufio.NewScanner(stdout)
	address, fingerprint, _ := strings.Cut(s.answerOfProbe(t), " ")
	s.url, s.token = "https://"+address, strings.TrimSpace(read(t, s.dir, "server", "admin.token"))
	s.variables = map[string]string{"URL": s.url, "FINGERPRINT": fingerprint, "DIR": s.dir, "TOKEN": s.token, "PROGRAM": p.binary}

	ownServer := &tls.Config{InsecureSkipVerify: true} //nolint:gosec // the test has just started it on loopback
	s.client = &http.Client{
		Timeout: callTimeout, Transport: &http.Transport{TLSClientConfig: ownServer},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	t.Cleanup(s.client.CloseIdleConnections)
	return s
}

func (s *installation) answerOfProbe(t *testing.T) string {
	t.Helper()
	if !s.fromProbe.Scan() {
		t.Fatal("the server has ended")
	}
	return s.fromProbe.Text()
}

type response struct {
	status      int
	contentType string
	body        []byte
}

func (s *installation) request(t *testing.T, method, path, body, token string) response {
	t.Helper()
	q, err := http.NewRequestWithContext(t.Context(), method, s.url+path, strings.NewReader(body))
	check(t, err)
	if token != "" {
		q.Header.Set("Authorization", "Bearer "+token)
	}
	r, err := s.client.Do(q)
	check(t, err)
	defer r.Body.Close()
	content, err := io.ReadAll(r.Body)
	check(t, err)
	contentType, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	return response{r.StatusCode, contentType, content}
}

type result struct {
	exitCode       int
	stdout, stderr string
}

// command runs pleiad as a script would: without a terminal or any input. Leading words of the
// form NAME=VALUE are added to its environment.
func (s *installation) command(t *testing.T, words []string) result {
	t.Helper()
	env := []string{"HOME=" + s.dir, "PATH=" + s.dir, "SHELL=/bin/sh", "TZ=UTC", "PLEIAD_SERVER_CONFIG=" + os.DevNull}
	env = append(env, "GOGC=off", "GOMAXPROCS=1") // hundreds of short runs cost less CPU this way
	for strings.Contains(words[0], "=") {
		env, words = append(env, words[0]), words[1:]
	}
	ctx, cancel := context.WithTimeout(t.Context(), callTimeout)
	defer cancel()
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(ctx, s.binary, words...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = s.dir, env, &stdout, &stderr
	if err := cmd.Run(); cmd.ProcessState == nil || ctx.Err() != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return result{cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}
