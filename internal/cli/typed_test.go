package cli

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/model"
)

func TestFlagsAsPeopleTypeThem(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	c.mustRun("", "-n", "cluster", "create", "-n", "typed", "-k", "kubernetes", "-c", "010", "--disk-size", "20GB", "--no-proxy", "localhost, 127.0.0.1")
	got := lastRequest[model.ClusterCreateSpec](t, server.requests)
	if *got.WorkerCount != 10 || got.DiskSizeGB != 20 || !slices.Equal(got.Egress.Proxy.NoProxy, []string{"localhost", "127.0.0.1"}) {
		t.Errorf("got %d workers, %d GB and %q, want 10, 20 and two hosts", *got.WorkerCount, got.DiskSizeGB, got.Egress.Proxy.NoProxy)
	}
	c.mustRun("", "-n", "disk", "create", "-n", "typed", "-f", "disk", "-c", "1 TB")
	if got := lastRequest[model.DiskCreateSpec](t, server.requests); got.CapacityGB != 1024 {
		t.Errorf("got %d GB, want 1024", got.CapacityGB)
	}
}

func TestLeadingZeroIsNotOctal(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	for _, tt := range []struct {
		typed string
		want  int
	}{{"010", 10}, {"08", 8}} {
		c.mustRun("", "-n", "cluster", "create", "-n", "typed", "-k", "KUBERNETES", "-c", tt.typed)
		if got := *lastRequest[model.ClusterCreateSpec](t, server.requests).WorkerCount; got != tt.want {
			t.Errorf("-c %s: got %d workers, want %d", tt.typed, got, tt.want)
		}
	}
}

func TestSecretsInAnotherEncoding(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	file := writeFile(t, filepath.Join(c.home, "password"), "gr\xfcn\r\n")
	if _, stderr, code := c.run("", "target", "login", "-u", "ada", "--password-file", file); code != ExitError || !strings.Contains(stderr, "save the file as UTF-8") {
		t.Errorf("got exit %d and %q, want the encoding named", code, stderr)
	}
	c.mustRun("\xff\xfes\x00e\x00c\x00r\x00e\x00t\x00\r\x00\n\x00", "target", "login", "-u", "ada")

	saved, err := kit.LoadConfig(c.configPath())
	if err != nil {
		t.Fatal(err)
	}
	c.env["PLEIAD_TOKEN"] = "\ufeff" + saved.Token + "\r"
	c.mustRun("", "cluster", "list")
}

func TestTrustBundleFiles(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	company, err := os.ReadFile("testdata/company.pem")
	if err != nil {
		t.Fatal(err)
	}
	root, _ := pem.Decode(company)
	create := func(content string) (stderr string, code int) {
		file := writeFile(t, filepath.Join(c.home, "ca.cer"), content)
		_, stderr, code = c.run("", "-n", "cluster", "create", "-n", "trusting", "-k", "KUBERNETES", "--trust-bundle", file)
		return stderr, code
	}
	if stderr, code := create(string(root.Bytes)); code != ExitOK {
		t.Fatalf("got exit %d and %q for DER, want success", code, stderr)
	}
	if got := lastRequest[model.ClusterCreateSpec](t, server.requests).Egress.TrustBundle; got != string(pem.EncodeToMemory(root)) {
		t.Errorf("got %q, want the certificate in PEM", got)
	}
	for content, want := range map[string]string{
		"": "--trust-bundle ''",
		string(company) + string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY"})): "nothing was sent",
	} {
		if stderr, code := create(content); code != ExitError || !strings.Contains(stderr, want) {
			t.Errorf("got exit %d and %q, want an error with %q", code, stderr, want)
		}
	}
}

func TestTargetSetReplacesADamagedContextFile(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	for _, content := range []string{"", `{"target": "https://cut`} {
		writeFile(t, c.configPath(), content)
		c.mustRun("", "target", "set", server.url, "--fingerprint", server.fingerprint)
		if got, err := kit.LoadConfig(c.configPath()); got.Target != server.url {
			t.Errorf("%q: got target %q and %v, want %s", content, got.Target, err, server.url)
		}
	}
	if kept, err := filepath.Glob(c.configPath() + ".2*"); len(kept) != 1 {
		t.Errorf("got copies %q and %v, want one of the damaged file", kept, err)
	}
}
