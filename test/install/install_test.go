package install

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/base/version"
)

const (
	serverURL = "https://" + serverAddress + ":9443"
	dataDir   = "/var/lib/pleiad/server"
)

func TestInstall(t *testing.T) {
	env(t, "PLEIAD_NODE_IMAGE")
	system := filepath.Join(t.TempDir(), "debian")
	run(t, "./debian.sh", system, "trixie")
	t.Run("package", func(t *testing.T) { testPackage(t, system) })
	t.Run("package and page", func(t *testing.T) { testPage(t, system) })
	t.Run("package alone", func(t *testing.T) { testPackageAlone(t, system) })
	t.Run("go install", func(t *testing.T) { testGoInstall(t, system) })
}

func testPackage(t *testing.T, system string) {
	deb := buildDeb(t)
	m := newMachine(t, system)
	m.copy(deb, "/srv/pleiad.deb")
	setup := m.prepare()

	link := regexp.MustCompile(serverURL + `/setup#(\S+)`).FindStringSubmatch(m.run("dpkg --install /srv/pleiad.deb"))
	if link == nil {
		t.Fatal("the installation showed no setup link")
	}
	m.createCluster("sudo " + setup)
	expectPage(t)
	expect(t, m.run("systemctl show pleiad"), "^ActiveState=active$", "^UnitFileState=enabled$", "^StatusText=serving$", "^NRestarts=0$")
	expect(t, m.run("stat -c '%U %a' "+dataDir+" "+dataDir+"/seal.key"), `\Apleiad 700\npleiad 600\n`)
	if journal := m.run("journalctl --unit pleiad"); strings.Contains(journal, link[1]) || !strings.Contains(journal, "setup.link") {
		t.Errorf("got the journal\n%s\nwant the link's file, and not its token", journal)
	}
	expect(t, m.run("systemd-analyze verify --man=no pleiad.service"), `\A\z`)
	m.run("systemd-analyze security --threshold 20 pleiad.service") // of 100; lower is better
	expect(t, get(t, "/downloads/index.json"), `"url":"/downloads/`+clientArchive)
	if get(t, "/downloads/"+clientArchive) != read(t, filepath.Dir(deb), clientArchive) {
		t.Error("the download is not the release's command line")
	}
	m.checkReload()
	m.checkUpgradeAndRemoval()
}

// createCluster runs an operator's commands.
func (m *machine) createCluster(setup string) {
	m.t.Helper()
	start := time.Now()
	m.t.Logf("$ %s\n%s", setup, m.asUser(setup))
	nodes := m.asUser("kubectl get nodes")
	m.t.Logf("$ kubectl get nodes\n%s%s after the server was installed", nodes, time.Since(start).Round(time.Second))
	expect(m.t, nodes, `master-0 +Ready `, `worker.* Ready `)
}

func (m *machine) serverProcess() string { return m.run("systemctl show --property MainPID pleiad") }

func (m *machine) checkReload() {
	t := m.t
	company, err := pki.NewAuthority("Company", time.Hour, time.Now(), rand.Reader)
	check(t, err)
	pair, err := company.Issue(pki.Leaf{CommonName: "pleiad", Server: true, DNSNames: []string{"pleiad.test"}, Validity: time.Hour}, time.Now(), rand.Reader)
	check(t, err)
	expectCompany := func() {
		t.Helper()
		conn, err := (&tls.Dialer{Config: &tls.Config{RootCAs: company.Pool(), ServerName: "pleiad.test"}}).DialContext(t.Context(), "tcp", serverAddress+":9443")
		check(t, err)
		check(t, conn.Close())
	}
	before := m.serverProcess()
	m.write("/etc/pleiad/tls.crt", string(pair.Certificate))
	m.write("/etc/pleiad/tls.key", string(pair.Key))
	m.run("sed -i -E 's/^#(tls-cert|tls-key)/\\1/' /etc/pleiad/server.yaml; systemctl reload pleiad")
	m.await("journalctl --unit pleiad | grep -q reloaded.the")
	expectCompany()

	m.write("/etc/pleiad/tls.key", string(company.Pair().Key))
	if _, err := m.try("systemctl reload pleiad"); err == nil {
		t.Error("a reload with the wrong key succeeded")
	}
	m.await("journalctl --unit pleiad | grep -q does.not.match")
	expectCompany()
	m.write("/etc/pleiad/tls.key", string(pair.Key))
	if after := m.serverProcess(); after != before {
		t.Errorf("got %s after the reloads, want %s", after, before)
	}
}

func (m *machine) checkUpgradeAndRemoval() {
	t := m.t
	const install, key = "dpkg --install /srv/pleiad.deb", "sha256sum " + dataDir + "/seal.key"
	process, keyBefore := m.serverProcess(), m.run(key)
	expectCluster := func() {
		t.Helper()
		expect(t, m.asUser("pleiad cluster list"), "READY")
		expect(t, m.run(key), keyBefore)
	}
	m.run(install)
	if m.serverProcess() == process {
		t.Error("an upgrade did not restart the server")
	}
	expect(t, m.run("cat /etc/pleiad/server.yaml"), "^tls-cert:")
	expectCluster()

	m.run("systemctl disable --now pleiad; " + install)
	expect(t, m.run("systemctl show pleiad"), "^ActiveState=inactive$", "^UnitFileState=disabled$")
	for _, command := range []string{"server", "restore /dev/null"} {
		expect(t, m.run("timeout 60 pleiad "+command+" || true"), "sudo -u pleiad")
	}
	m.run("systemctl enable --now pleiad")

	const scripts, policy = "/var/lib/dpkg/info/pleiad.", "/usr/sbin/policy-rc.d"
	m.run("printf '#!/bin/sh\\nexit 101\\n' >" + policy + "; chmod +x " + policy + "; " + scripts + "prerm remove; rm " + policy)
	expect(t, m.run("systemctl show pleiad"), "^ActiveState=active$")
	m.run(scripts + "prerm remove; " + scripts + "postinst abort-remove")
	expect(t, m.run("systemctl show pleiad"), "^ActiveState=active$", "^UnitFileState=enabled$")

	for _, removal := range []string{"--remove", "--purge"} {
		expect(t, m.run("dpkg "+removal+" pleiad"), "data and keys remain")
		expect(t, m.serverProcess(), "=0$")
		if out := m.run(install); strings.Contains(out, "setup#") {
			t.Errorf("got\n%s\nwant no link for an installation with an administrator", out)
		}
		expectCluster()
	}
}

func testGoInstall(t *testing.T, system string) {
	dir := t.TempDir()
	commit := regexp.MustCompile(`(?m)^[0-9a-f]{12}`).FindString(run(t, "./goinstall.sh", root, dir))
	m := newMachine(t, system)
	m.copy(dir+"/bin/pleiad", "/usr/local/bin/pleiad")
	setup := m.prepare()
	expect(t, m.asUser("pleiad version"), regexp.QuoteMeta(version.Number+"+"+commit)+"$")
	const data = "PLEIAD_DATA_DIR=/home/" + user + "/data"
	m.run("systemd-run --unit own --service-type notify --uid " + user + " --setenv " + data + " /usr/local/bin/pleiad server")
	expectPage(t)
	m.createCluster(data + " " + setup)
}

func expectPage(t *testing.T) {
	t.Helper()
	page := get(t, "/")
	script := regexp.MustCompile(`/assets/main-\w+\.js`).FindString(page)
	if script == "" || get(t, script) != read(t, root, "web/dist", script) {
		t.Errorf("got\n%s\nwant the built page and its script", page)
	}
}

func get(t *testing.T, path string) string {
	t.Helper()
	shown, err := client.FetchCertificate(t.Context(), serverURL)
	check(t, err)
	roots := x509.NewCertPool()
	roots.AddCert(shown.CA)
	browser := http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, serverURL+path, nil)
	check(t, err)
	response, err := browser.Do(request)
	check(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s: got %s, %v; want 200", path, response.Status, err)
	}
	return string(body)
}
