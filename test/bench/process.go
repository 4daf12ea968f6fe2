package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/client"
)

// gracePeriod is how long a child may take to clean up before it is killed.
const gracePeriod = time.Minute

// runner runs programs and logs their output.
type runner struct {
	log io.Writer
	env []string // in addition to that of this process
}

// command returns a command that runs in its own process group, so that Ctrl-C reaches only
// this process. When ctx ends, the group gets SIGTERM.
func (r runner) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = gracePeriod
	cmd.Stderr, cmd.Env = r.log, append(os.Environ(), r.env...)
	return cmd
}

// output runs cmd and returns its standard output, which it also logs.
func (r runner) output(cmd *exec.Cmd) (string, error) {
	var out strings.Builder
	cmd.Stdout = io.MultiWriter(&out, r.log)
	fmt.Fprintln(r.log, "$", strings.Join(cmd.Args, " "))
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s: %w; see the -raw log", cmd.Args[0], err)
	}
	return out.String(), nil
}

// server is a server process that this program started.
type server struct {
	cmd         *exec.Cmd
	client      client.Options // without a token
	certificate client.Certificate
	// startUp is the time until the first successful health check.
	startUp time.Duration
}

// serve starts a server and waits until it is healthy.
func (r runner) serve(ctx context.Context, program string, args ...string) (_ *server, err error) {
	cmd := r.command(ctx, program, args...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	began := time.Now()
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	s := &server{cmd: cmd}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.stop())
		}
	}()
	var url, fingerprint string
	for lines := bufio.NewScanner(out); fingerprint == "" && lines.Scan(); {
		if after, ok := strings.CutPrefix(lines.Text(), "serving on "); ok {
			url = after
		}
		if after, ok := strings.CutPrefix(lines.Text(), "SHA-256 of its CA: "); ok {
			fingerprint = after
		}
	}
	if url == "" || fingerprint == "" {
		return nil, fmt.Errorf("%s did not print its address; see the -raw log", program)
	}
	cert, err := awaitHealth(ctx, url)
	if err != nil {
		return nil, err
	}
	s.startUp, s.certificate = time.Since(began), cert
	s.client = client.Options{Endpoints: []string{url}, CAFingerprint: fingerprint}
	return s, nil
}

// awaitHealth tries again for a while, because reconnecting nodes can fill the server's backlog.
func awaitHealth(ctx context.Context, url string) (cert client.Certificate, err error) {
	for deadline := time.Now().Add(3 * time.Minute); ; {
		if cert, err = client.FetchCertificate(ctx, url); err == nil {
			err = checkHealth(ctx, url, cert)
		}
		if err == nil || time.Now().After(deadline) || sleep(ctx, time.Second) != nil {
			return cert, err
		}
	}
}

func trusting(cert client.Certificate) *http.Transport {
	roots := x509.NewCertPool()
	roots.AddCert(cert.CA)
	return &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}
}

// checkHealth requests /healthz once.
func checkHealth(ctx context.Context, url string, cert client.Certificate) error {
	transport := trusting(cert)
	defer transport.CloseIdleConnections()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/healthz", nil)
	if err != nil {
		return err
	}
	response, err := (&http.Client{Transport: transport, Timeout: time.Minute}).Do(request)
	if err != nil {
		return err
	}
	if err := response.Body.Close(); err != nil || response.StatusCode != http.StatusOK {
		return errors.Join(err, fmt.Errorf("/healthz: got %s, want 200 OK", response.Status))
	}
	return nil
}

// endPhase makes a simserver that writes profiles start the next ones.
func (s *server) endPhase() error {
	if !slices.Contains(s.cmd.Args, "-profile") {
		return nil
	}
	return s.cmd.Process.Signal(syscall.SIGUSR1)
}

// stop shuts the server down gracefully.
func (s *server) stop() error {
	if err := s.cmd.Process.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	kill := time.AfterFunc(gracePeriod, func() { _ = s.cmd.Process.Kill() })
	defer kill.Stop()
	if err := s.cmd.Wait(); err != nil {
		return fmt.Errorf("server exited: %w", err)
	}
	return nil
}

// memory is the resident memory of a process, in bytes.
type memory struct{ all, files int64 } // files is the part in mapped files: the binary and the store

func (m memory) String() string {
	return fmt.Sprintf("%s (%s of it mapped files)", megabytes(m.all), megabytes(m.files))
}

func (s *server) memory() (m memory, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.cmd.Process.Pid))
	if err != nil {
		return m, err
	}
	for line := range strings.Lines(string(text)) {
		f := strings.Fields(line)
		if len(f) < 2 {
			continue
		}
		kb, err := strconv.ParseInt(f[1], 10, 64)
		switch f[0] {
		case "VmRSS:":
			m.all = kb << 10
		case "RssFile:":
			m.files = kb << 10
		default:
			continue
		}
		if err != nil {
			return m, err
		}
	}
	if m.all == 0 {
		return m, errors.New("no VmRSS in the server's /proc status")
	}
	return m, nil
}
