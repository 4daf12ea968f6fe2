package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/model"
)

func TestKubeconfigFindsTheProgramOnThePath(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	c.env["PATH"] = filepath.Join(c.home, "bin")
	stdout, stderr, code := c.run("", "cluster", "kubeconfig", "demo")
	self, err := os.Executable()
	if err != nil || code != ExitOK || !strings.Contains(stdout, "command: "+self+"\n") || !strings.Contains(stdout, "installHint: Install") {
		t.Errorf("got exit %d and\n%s\nwant the command %s with a hint (%v)", code, stdout, self, err)
	}
	if !strings.Contains(stderr, "not on your PATH") {
		t.Errorf("got %q, want a warning", stderr)
	}
	writeFile(t, filepath.Join(c.home, "bin", "pleiad"), "")
	if stdout, stderr, _ := c.run("", "cluster", "kubeconfig", "demo"); stderr != "" || !strings.Contains(stdout, "command: pleiad\n") {
		t.Errorf("got %q and\n%s\nwant the command pleiad without a warning", stderr, stdout)
	}
}

func TestMergesTakeTheLockOfKubectl(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	file := filepath.Join(t.TempDir(), "config")
	var merges sync.WaitGroup
	for i := range 4 {
		name := fmt.Sprint("shop-", i)
		server.clusters.put(model.Cluster{Meta: meta(fmt.Sprint(goneID[:len(goneID)-1], i), name), Type: model.Kubernetes, ProjectID: projectID})
		merges.Go(func() {
			if _, stderr, code := c.run("", "cluster", "kubeconfig", name, "--merge", "--file", file); code != ExitOK {
				t.Error(stderr)
			}
		})
	}
	merges.Wait()
	if got, err := os.ReadFile(file); strings.Count(string(got), "exec:") != 4 {
		t.Errorf("got %s, %v; want all 4 users", got, err)
	}
	lock := writeFile(t, file+".lock", "")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := clustercmd.LockKubeconfig(ctx, file); err == nil || !strings.Contains(err.Error(), lock) {
		t.Errorf("got %v, want an error that names %s", err, lock)
	}
}

func TestDockerEnvForOtherShells(t *testing.T) {
	server := newTestServer(t)
	server.clusters.put(model.Cluster{Meta: meta(goneID, "swarm"), Type: model.Swarm, State: model.ClusterReady, ProjectID: projectID, Endpoint: "tcp://swarm:2376"})
	c := loggedIn(t, server)
	for shell, want := range map[string]string{
		"PowerShell": "$Env:DOCKER_HOST = 'tcp://swarm:2376'\n", "cmd": "set \"DOCKER_TLS_VERIFY=1\"\n", "fish": "set -gx DOCKER_CERT_PATH '" + c.home,
	} {
		if got := c.mustRun("", "cluster", "docker-env", "swarm", "--shell", shell); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q in it", shell, got, want)
		}
	}
	if _, stderr, code := c.run("", "cluster", "docker-env", "swarm", "--shell", "csh"); code != ExitUsage || !strings.Contains(stderr, "powershell") {
		t.Errorf("got exit %d and %q, want a usage error with the shells", code, stderr)
	}
}

func TestFilesFromWindows(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	for name, content := range map[string]string{
		"byte order mark": "\ufeffsecret\r\n",
		"UTF-16":          "\xff\xfes\x00e\x00c\x00r\x00e\x00t\x00\r\x00\n\x00",
	} {
		file := writeFile(t, filepath.Join(c.home, "password"), content)
		if _, stderr, code := c.run("", "target", "login", "-u", "ada", "--password-file", file); code != ExitOK {
			t.Errorf("%s: got exit %d and %q, want a login", name, code, stderr)
		}
	}
	saved, err := os.ReadFile(c.configPath())
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, c.configPath(), "\ufeff"+string(saved))
	c.mustRun("\ufeffsecret\r\n", "target", "login", "-u", "ada")
}
