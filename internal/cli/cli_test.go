package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/serverlogin"
	"github.com/pleiad/pleiad/internal/model"
)

func TestContextFileIsPrivate(t *testing.T) {
	server := newTestServer(t)
	c := newConsole(t)
	c.mustRun("", "target", "set", server.url, "--fingerprint", server.fingerprint)
	c.mustRun(testToken+"\n", "target", "login")
	for path, want := range map[string]os.FileMode{c.configPath(): 0o600, filepath.Dir(c.configPath()): 0o700 | os.ModeDir} {
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		if info.Mode() != want {
			t.Errorf("%s has mode %v, want %v", path, info.Mode(), want)
		}
	}
	if got := c.config(); got.Token != testToken || got.Fingerprint != server.fingerprint {
		t.Errorf("got context %+v, want the token and the fingerprint in it", got)
	}
	entries, err := os.ReadDir(filepath.Dir(c.configPath()))
	if err != nil || len(entries) != 1 {
		t.Errorf("got files %v, %v; want only the context file", entries, err)
	}
}

func TestSettingAnotherTargetForgetsTheToken(t *testing.T) {
	first, second := newTestServer(t), newTestServer(t)
	c := loggedIn(t, first)
	c.mustRun("", "target", "set", first.url)
	if got := c.config(); got.Token != testToken || got.Tenant == nil {
		t.Errorf("setting the same target changed the context to %+v", got)
	}
	c.mustRun("", "target", "set", second.url, "--fingerprint", second.fingerprint)
	want := kit.Config{Login: serverlogin.Login{Target: second.url, Fingerprint: second.fingerprint}}
	if got := c.config(); !reflect.DeepEqual(got, want) {
		t.Errorf("got context %+v, want %+v", got, want)
	}
}

func TestAnotherCertificateIsRefused(t *testing.T) {
	server, other := newTestServer(t), newTestServer(t)
	c := loggedIn(t, server)
	changed := c.config()
	changed.Fingerprint = other.fingerprint
	if err := changed.Save(c.configPath()); err != nil {
		t.Fatal(err)
	}
	stdout, stderr, code := c.run("", "tenant", "list")
	if code != ExitError || stdout != "" || !strings.Contains(stderr, "pleiad target set") {
		t.Errorf("got exit %d, %q and %q; want an error that names \"pleiad target set\"", code, stdout, stderr)
	}
}

func TestEnvironmentOverridesTheContext(t *testing.T) {
	server, other := newTestServer(t), newTestServer(t)
	c := loggedIn(t, server)
	c.env["PLEIAD_TOKEN"] = "nonsense"
	if _, _, code := c.run("", "tenant", "list"); code != ExitError {
		t.Errorf("wrong PLEIAD_TOKEN: got exit %d, want %d", code, ExitError)
	}
	delete(c.env, "PLEIAD_TOKEN")
	c.env["PLEIAD_TARGET"], c.env["PLEIAD_FINGERPRINT"] = other.url, other.fingerprint
	if _, stderr, _ := c.run("", "tenant", "list"); !strings.Contains(stderr, string(model.CodeMissingAuthToken)) {
		t.Errorf("the token of one server was sent to another: %s", stderr)
	}
	c.env["PLEIAD_TOKEN"] = testToken
	if stdout := c.mustRun("", "-n", "tenant", "list"); !strings.Contains(stdout, "acme") {
		t.Errorf("got %q, want tenant acme", stdout)
	}
	if got := c.config(); got.Target != server.url || got.Token != testToken {
		t.Errorf("overrides were written to the context file: %+v", got)
	}
	for _, line := range []string{"tenant set acme", "target login " + testToken, "target logout"} {
		if _, _, code := c.run("", strings.Fields(line)...); code != ExitError {
			t.Errorf("%s: got exit %d, want %d because PLEIAD_TARGET names another server", line, code, ExitError)
		}
	}
	if got := c.config(); got.Target != server.url || got.Tenant == nil || got.Token != testToken {
		t.Errorf("data of another server was written to the context file: %+v", got)
	}
	elsewhere := filepath.Join(c.home, "elsewhere.json")
	c.env["PLEIAD_CONFIG"] = elsewhere
	c.mustRun("", "target", "set", other.url, "--fingerprint", other.fingerprint)
	if _, err := os.Stat(elsewhere); err != nil {
		t.Error(err)
	}
}

func TestUploadSendsTheWholeFile(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	path := writeFile(t, filepath.Join(c.home, "big"), strings.Repeat("0123456789abcdef", 1<<16))
	c.mustRun("", "-n", "image", "create", path)
	if got := lastRequest[int64](t, server.requests); got != 1<<20 {
		t.Errorf("got %d bytes, want %d", got, 1<<20)
	}
}

func TestClusterCreateFlags(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	c.mustRun("", "-n", "cluster", "create", "-n", "full", "-k", "Swarm", "-v", "small", "-d", "disk", "-w", "nodes", "-s", "2",
		"--dns", "100.64.10.2", "--gateway", "100.64.10.1", "--netmask", "255.255.255.0", "--etcd1", "100.64.10.9", "--master-ip", "100.64.10.8",
		"--control-plane", "3", "--version", "v1", "--image_id", "kubernetes-v1.37.1", "--master-vm-flavor", "big", "--worker-vm-flavor", "small",
		"--pod-cidr", "10.1.0.0/16", "--service-cidr", "10.2.0.0/16", "--batchSize", "5", "--wait-for-ready",
		"--registry-ca-cert", "testdata/company.pem", "--http-proxy", "http://proxy.example:3128", "--no-proxy", ".example,10.0.0.0/8",
		"--registry-mirror", "docker.io=https://mirror.example/")
	workers, masters := 2, 3
	want := model.ClusterCreateSpec{
		Name: "full", Type: "SWARM", VMFlavor: "small", DiskFlavor: "disk", SubnetID: subnetID, WorkerCount: &workers,
		WorkerBatchExpansionSize: 5, Version: "v1", ImageID: imageID, ControlPlaneCount: &masters,
		ControlPlaneFlavor: "big", WorkerFlavor: "small", PodCIDR: "10.1.0.0/16", ServiceCIDR: "10.2.0.0/16",
		ExtendedProperties: map[string]string{"dns": "100.64.10.2", "gateway": "100.64.10.1", "netmask": "255.255.255.0",
			"etcd_ip1": "100.64.10.9", "master_ip": "100.64.10.8"},
		Egress: model.Egress{Proxy: model.Proxy{HTTPProxy: "http://proxy.example:3128", NoProxy: []string{".example", "10.0.0.0/8"}},
			RegistryMirrors: []model.RegistryMirror{{Registry: "docker.io", Endpoints: []string{"https://mirror.example"}}}},
	}
	got := lastRequest[model.ClusterCreateSpec](t, server.requests)
	if sent, err := model.ParseTrustBundle(got.Egress.TrustBundle); err != nil || len(sent) != 2 || sent[0].Subject.CommonName != "Example Root CA 2026" {
		t.Errorf("got certificates %v, %v; want the two in company.pem", sent, err)
	}
	got.Egress.TrustBundle = ""
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}

func TestCopyHasNoDefaultWorkerCount(t *testing.T) {
	server := newTestServer(t)
	loggedIn(t, server).mustRun("", "-n", "cluster", "create", "-n", "copy", "-k", "KUBERNETES", "--from-backup", goneID)
	if got := lastRequest[model.ClusterCreateSpec](t, server.requests); got.WorkerCount != nil {
		t.Errorf("got %d workers, want the server to decide", *got.WorkerCount)
	}
}

func TestWarmPoolRefusesFlagsOfOneCluster(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	for _, flag := range []string{"--dry-run", "--from-backup=" + goneID, "--batchSize=2"} {
		if _, stderr, code := c.run("", "warm-pool", "create", "-n", "small", "-k", "KUBERNETES", "-c", "1", flag); code != ExitUsage {
			t.Errorf("%s: got exit %d and %q, want exit %d", flag, code, stderr, ExitUsage)
		}
	}
}

func TestHostAndSubnetCreateFlags(t *testing.T) {
	server := newTestServer(t)
	server.zones.put(model.Zone{Meta: meta("rack-1", "first")})
	c := loggedIn(t, server)
	secret := writeFile(t, filepath.Join(c.home, "secret"), "trust me\n")
	c.mustRun("", "-n", "host", "create", "--name", "rack1-a", "-i", "100.64.1.2:8443", "-t", "cloud,mgmt", "-z", "rack-1", "-u", "root",
		"-m", `{"a": "b"}`, "--driver", "lxd", "--password-file", secret)
	wantHost := model.HostCreateSpec{Name: "rack1-a", Address: "100.64.1.2:8443", Username: "root", Password: "trust me", AvailabilityZone: "rack-1",
		UsageTags: []string{"CLOUD", "MGMT"}, Metadata: map[string]string{"a": "b"}, Driver: "lxd"}
	if got := lastRequest[model.HostCreateSpec](t, server.requests); !reflect.DeepEqual(got, wantHost) {
		t.Errorf("got %+v\nwant %+v", got, wantHost)
	}
	c.mustRun("", "-n", "network", "create", "-n", "pods", "-d", "for pods", "-p", "br0, br1", "--cidr", "100.64.20.0/24",
		"--gateway", "100.64.20.1", "--dns", "100.64.20.2", "--range", "100.64.20.10-100.64.20.99")
	wantSubnet := model.SubnetCreateSpec{Name: "pods", Description: "for pods", PortGroups: model.PortGroups{Names: []string{"br0", "br1"}}, CIDR: "100.64.20.0/24",
		Gateway: "100.64.20.1", DNS: []string{"100.64.20.2"}, RangeStart: "100.64.20.10", RangeEnd: "100.64.20.99"}
	if got := lastRequest[model.SubnetCreateSpec](t, server.requests); !reflect.DeepEqual(got, wantSubnet) {
		t.Errorf("got %+v\nwant %+v", got, wantSubnet)
	}
}

func TestClusterShowIsOneDocument(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	for output, decode := range map[string]func([]byte, any) error{
		"json": json.Unmarshal,
		"yaml": func(b []byte, v any) error { return yaml.Unmarshal(b, v) },
	} {
		stdout := c.mustRun("", "cluster", "show", "demo", "-o", output)
		var got clustercmd.ShownCluster
		if err := decode([]byte(stdout), &got); err != nil {
			t.Fatalf("%s: %v in %s", output, err, stdout)
		}
		if got.ID != clusterID || got.Endpoint != "https://100.64.10.20:6443" || len(got.VMs) != 2 || got.VMs[0].ID != masterID {
			t.Errorf("%s: got %+v, want cluster demo with 2 VMs", output, got)
		}
	}
}

func TestKubeconfigFiles(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	path := filepath.Join(c.home, ".kube", "config")
	writeFile(t, path, "apiVersion: v1\nkind: Config\npreferences: {colors: true}\ncurrent-context: other\n"+
		"clusters: [{name: other, cluster: {server: 'https://other'}}, {name: break-glass@demo, cluster: {server: 'https://old', certificate-authority-data: Y2E=}}]\n"+
		"users: [{name: kubernetes-admin, user: {token: other}}]\n"+
		"contexts: [{name: other, context: {cluster: other, user: kubernetes-admin}}]\n")
	c.mustRun("", "cluster", "kubeconfig", "demo", "--merge", "--break-glass", "outage")
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var got, want any
	if err := yaml.Unmarshal(content, &got); err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal([]byte("apiVersion: v1\nkind: Config\npreferences: {colors: true}\ncurrent-context: break-glass@demo\n"+
		"clusters: [{name: other, cluster: {server: 'https://other'}}, {name: break-glass@demo, cluster: {server: 'https://100.64.10.20:6443', certificate-authority-data: Y2E=}}]\n"+
		"users: [{name: kubernetes-admin, user: {token: other}}, {name: break-glass@demo, user: {client-certificate-data: Y3J0, client-key-data: a2V5}}]\n"+
		"contexts: [{name: other, context: {cluster: other, user: kubernetes-admin}}, {name: break-glass@demo, context: {cluster: break-glass@demo, user: break-glass@demo}}]\n"), &want); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got\n%s\nwant %v", content, want)
	}
	writeFile(t, path, "- not a kubeconfig")
	if _, _, code := c.run("", "cluster", "kubeconfig", "demo", "--merge"); code != ExitError {
		t.Errorf("merge into an invalid kubeconfig: got exit %d, want %d", code, ExitError)
	}
	if content, err := os.ReadFile(path); err != nil || string(content) != "- not a kubeconfig" {
		t.Errorf("the invalid kubeconfig was changed to %q, %v", content, err)
	}

	file := filepath.Join(c.home, "k", "demo")
	c.mustRun("", "cluster", "kubeconfig", "demo", "-f", file)
	info, err := os.Stat(file)
	if err != nil || info.Mode() != 0o600 {
		t.Errorf("got mode %v, %v; want 0600", info.Mode(), err)
	}
}

func TestDockerEnv(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	if _, stderr, code := c.run("", "cluster", "docker-env", "demo"); code != ExitUsage || !strings.Contains(stderr, "KUBERNETES") {
		t.Errorf("Kubernetes cluster: got exit %d and %q, want a usage error", code, stderr)
	}
	const id = "00000000-0000-4000-8001-000000000077"
	server.clusters.put(model.Cluster{Meta: meta(id, "swarm"), Type: model.Swarm, State: model.ClusterReady, ProjectID: projectID,
		Endpoint: "tcp://100.64.10.30:2376"})
	stdout := c.mustRun("", "cluster", "docker-env", "swarm")
	dir := filepath.Join(filepath.Dir(c.configPath()), "docker", id)
	want := "export DOCKER_HOST=tcp://100.64.10.30:2376\nexport DOCKER_TLS_VERIFY=1\nexport DOCKER_CERT_PATH='" + dir + "'\n"
	if stdout != want {
		t.Errorf("got %q, want %q", stdout, want)
	}
	for _, name := range []string{"ca.pem", "cert.pem", "key.pem"} {
		if info, err := os.Stat(filepath.Join(dir, name)); err != nil || info.Mode() != 0o600 {
			t.Errorf("%s: got %v, %v; want mode 0600", name, info, err)
		}
	}
	other := filepath.Join(c.home, "it's here")
	stdout = c.mustRun("", "-o", "json", "cluster", "docker-env", id, "--dir", other)
	var env clustercmd.DockerEnv
	if json.Unmarshal([]byte(stdout), &env) != nil || env.CertPath != other {
		t.Errorf("got %s, want the path %s", stdout, other)
	}
	if got, err := exec.Command("sh", "-c", c.mustRun("", "cluster", "docker-env", id, "--dir", other)+`printf %s "$DOCKER_CERT_PATH"`).Output(); err != nil || string(got) != other {
		t.Errorf("the shell reads %q, %v; want %q", got, err, other)
	}
}

func TestCompletion(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	for _, shell := range []string{"bash", "zsh", "fish"} {
		if stdout := c.mustRun("", "completion", shell); !strings.Contains(stdout, "pleiad") || !strings.Contains(stdout, "__complete") {
			t.Errorf("%s: got %.100q, want a completion script", shell, stdout)
		}
	}
	for _, test := range []struct{ line, want string }{
		{"cluster show", "demo\t" + clusterID},
		{"cluster show", clusterID + "\tdemo"},
		{"tenant delete", "acme\t" + tenantID},
		{"cluster create -n x -w", "nodes\t" + subnetID},
		{"tenant list -o", "json"},
		{"cluster", "list-vms\tList the VMs of a cluster"},
		{"-n cluster", "kubeconfig\t"},
	} {
		stdout := c.mustRun("", append(append([]string{"__complete"}, strings.Fields(test.line)...), "")...)
		if !strings.Contains(stdout, test.want) {
			t.Errorf("%s: got %q, want %q in it", test.line, stdout, test.want)
		}
	}
	if stdout, _, code := newConsole(t).run("", "__complete", "cluster", "show", ""); code != ExitOK || strings.Contains(stdout, "rror") {
		t.Errorf("without a target: got exit %d and %q, want no error", code, stdout)
	}
}

// TestCompleteSupported checks that drivers and cluster types are completed from the server's
// lists, and not at all if the server cannot be asked.
func TestCompleteSupported(t *testing.T) {
	server := newTestServer(t)
	valid, wrongToken, noTarget := loggedIn(t, server), loggedIn(t, server), newConsole(t)
	wrongToken.env["PLEIAD_TOKEN"] = "nonsense"
	noFiles := fmt.Sprintf(":%d\n", cobra.ShellCompDirectiveNoFileComp)
	for line, want := range map[string]string{
		"host create --driver":                  "lxd\nmainframe\n",
		"cluster create --type":                 "BATCH\tBatch\nKUBERNETES\tKubernetes\n",
		"deployment enable-cluster-type --type": "BATCH\nKUBERNETES\n",
		"deployment disable-cluster-type -k":    "BATCH\nKUBERNETES\n",
	} {
		complete := func(c *console) string {
			return c.mustRun("", append(strings.Fields("__complete "+line), "")...)
		}
		if got := complete(valid); got != want+noFiles {
			t.Errorf("%s: got %q, want %q", line, got, want+noFiles)
		}
		if got := complete(wrongToken); got != noFiles {
			t.Errorf("%s with a wrong token: got %q, want %q", line, got, noFiles)
		}
		if got := complete(noTarget); got != noFiles {
			t.Errorf("%s without a target: got %q, want %q", line, got, noFiles)
		}
	}
}

func TestLogFileHasNoSecrets(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	path := filepath.Join(c.home, "log")
	c.mustRun("", "-n", "-l", path, "target", "login", testToken)
	if _, _, code := c.run("", "-n", "--log-file", path, "cluster", "create", "-n", "fail"); code != ExitError {
		t.Fatalf("got exit %d, want %d", code, ExitError)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`command="pleiad target login" exit=0`, `command="pleiad cluster create" exit=1`, "state=ERROR"} {
		if !strings.Contains(string(content), want) {
			t.Errorf("got log\n%s\nwant %q in it", content, want)
		}
	}
	if strings.Contains(string(content), testToken) {
		t.Errorf("the log contains the token:\n%s", content)
	}
}

func TestAmbiguousName(t *testing.T) {
	server := newTestServer(t)
	server.tenants.put(model.Tenant{Meta: meta("00000000-0000-4000-8000-000000000012", "acme")})
	_, stderr, code := loggedIn(t, server).run("", "tenant", "show", "acme")
	if code != ExitError || !strings.Contains(stderr, tenantID) || !strings.Contains(stderr, "use an id") {
		t.Errorf("got exit %d and %q, want an error with the ids", code, stderr)
	}
}

// TestHostNames checks that people see the names of hosts, and that commands accept
// a host's name and its address.
func TestHostNames(t *testing.T) {
	server := newTestServer(t)
	server.hosts.put(model.Host{Meta: meta(goneID, "rack1-a"), Address: "100.64.7.12:8443", State: model.HostReady})
	c := loggedIn(t, server)
	for line, want := range map[string]string{
		"host list":                             "rack1-a",
		"host show rack1-a":                     "rack1-a",
		"host show 100.64.7.12:8443":            "rack1-a",
		"host suspend rack1-a":                  goneID,
		"-n host suspend 100.64.7.12:8443":      goneID,
		"-n host list -n rack1-a":               goneID + "\tREADY\t100.64.7.12:8443\t\n",
		"-n host delete unix:/run/lxd.socket":   hostID,
		"host list-vms unix:/run/lxd.socket":    "demo-master-0",
		"__complete host show ra":               "rack1-a\t" + goneID,
		"host enter-maintenance rack1-a --yes ": goneID,
	} {
		if stdout, stderr, code := c.run("", strings.Fields(line)...); code != ExitOK || !strings.Contains(stdout, want) {
			t.Errorf("%s: got exit %d, %q and %q, want %q", line, code, stdout, stderr, want)
		}
	}
}

// TestExtraCommands checks that additional commands run like those of this package.
func TestExtraCommands(t *testing.T) {
	var out, errs strings.Builder
	ran := false
	extra := &cobra.Command{Use: "server", Args: kit.Args(0, 0), RunE: func(*cobra.Command, []string) error { ran = true; return nil }}
	if code := Run(t.Context(), Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs}, []string{"server"}, extra); code != ExitOK || !ran {
		t.Errorf("got exit %d, want %d: %s", code, ExitOK, errs.String())
	}
	if code := Run(t.Context(), Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs}, []string{"server", "x"}, extra); code != ExitUsage {
		t.Errorf("got exit %d, want %d: %s", code, ExitUsage, errs.String())
	}
}
