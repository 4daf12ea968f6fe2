package e2e

import (
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestUpgradeUnderLoad takes a cluster from Kubernetes 1.36 on Debian 12 to 1.37 on Debian 13.
func TestUpgradeUnderLoad(t *testing.T) {
	newer := env(t, "PLEIAD_NODE_IMAGE")
	t.Setenv("PLEIAD_NODE_IMAGE", buildOnDebian12(t, "kubernetes", "--version", "v1.36.3"))
	b := newBox(t)
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "2", "-v", "small")
	b.run(t, 11*time.Minute, "cluster", "add-on", "wait", "demo")
	checkNodesRun(t, b, "v1.36.3 Debian GNU/Linux 12")
	b.run(t, 5*time.Minute, "image", "create", newer, "-n", "newer", "-i", "EAGER")
	address := b.enable(t, "ingress").Addresses[0]
	client, url := ingressClient(t, b, "demo", address), "https://"+address
	inside, collector := collectAnswers(t, b)
	b.apply(t, string(must(os.ReadFile("testdata/steady.yaml"))))
	b.kube(t, "demo", "rollout", "status", "deployment/steady", "--timeout=100s")
	awaitPage(t, client, url, "steady")
	b.apply(t, strings.ReplaceAll(string(must(os.ReadFile("testdata/steady-clients.yaml"))), "TEST_URL", collector))
	b.kube(t, "demo", "rollout", "status", "deployment/client", "--timeout=100s")

	outside := startLoad(t, client, url, 100*time.Millisecond)
	defer outside.stop()
	b.run(t, 20*time.Minute, "cluster", "upgrade", "demo", "-i", "newer")
	b.run(t, 11*time.Minute, "cluster", "add-on", "wait", "demo")
	b.awaitHealthy(t, "demo", 3)
	outside.stop()
	inside.stop()

	if got := inside.count(len(inside.answers)); len(got) != 1 || got["steady"] < 100 {
		t.Errorf("in the cluster: got the answers %v, want only steady", got)
	}
	checkOnlyMovesCut(t, outside)
	t.Logf("answers in the cluster: %v; through the ingress: %v", inside.count(len(inside.answers)), outside.count(len(outside.answers)))
	checkNodesRun(t, b, "v1.37.1 Debian GNU/Linux 13")
	checkDebian13(t, b, "demo")
}

// collectAnswers records what clients in a cluster post to the address that it returns.
func collectAnswers(t *testing.T, b *box) (*load, string) {
	t.Helper()
	l := new(load)
	server := &httptest.Server{
		Listener: must(new(net.ListenConfig).Listen(t.Context(), "tcp", b.address.Addr().String()+":0")),
		Config: &http.Server{ReadTimeout: time.Minute, Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if answer, err := io.ReadAll(r.Body); err == nil {
				l.add(string(answer))
			}
		})},
	}
	server.Start()
	t.Cleanup(server.Close)
	l.stop = server.Close
	return l, server.URL
}

// checkOnlyMovesCut allows one kind of failure: the reset of the connections that are open when the
// ingress' address moves. That can happen when a worker leaves, and when its successor gets a proxy.
func checkOnlyMovesCut(t *testing.T, l *load) {
	t.Helper()
	const moves = 4
	seconds := map[string]bool{}
	for answer, n := range l.count(len(l.answers)) {
		if second, _, _ := strings.Cut(answer, " "); strings.HasSuffix(answer, "connection reset by peer") {
			seconds[second] = true
		} else if answer != "steady" {
			t.Errorf("through the ingress: got %q %d times, want steady", answer, n)
		}
	}
	if len(seconds) > moves {
		t.Errorf("through the ingress: got resets at %v, want at most %d moments", slices.Sorted(maps.Keys(seconds)), moves)
	}
}

func checkNodesRun(t *testing.T, b *box, want string) {
	t.Helper()
	got := b.kube(t, "demo", "get", "nodes", "-o", `jsonpath={range .items[*].status.nodeInfo}{.kubeletVersion} {.osImage}{"\n"}{end}`)
	if strings.Count(got, want) != 3 || strings.Count(got, "\n") != 3 {
		t.Errorf("got the nodes\n%swant 3 with %s", got, want)
	}
}

// TestUpgradeOfKinds moves the smallest cluster of each kind to its image of today, while a client writes.
func TestUpgradeOfKinds(t *testing.T) {
	b := kindBox(t)
	for _, folder := range strings.Fields(*kindFolders) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			k := newKindTrial(t, b, folder)
			newer := k.image
			k.image = buildOnDebian12(t, folder)
			upgrade := func(t *testing.T) {
				k.image = newer
				stopWriting := k.client.keepWriting(t)
				defer stopWriting()
				k.upgrade(t)
				checkDebian13(t, b, k.name)
			}
			k.run(t, []kindStage{{"create", k.create}, {"upgrade", upgrade}, {"delete", k.delete}})
		})
	}
}

// buildOnDebian12 returns the file of an image.
func buildOnDebian12(t *testing.T, kind string, flags ...string) string {
	t.Helper()
	cache := os.Getenv("PLEIAD_IMAGE_CACHE")
	if cache == "" {
		t.Skip("builds a node image, which takes minutes: run it with `make test-upgrade`")
	}
	builder := &box{dir: t.TempDir(), pleiad: env(t, "PLEIAD")}
	image := filepath.Join(builder.dir, "image.tar")
	builder.run(t, 60*time.Minute, append([]string{"image", "build", kind, "--suite", "bookworm", "--file", image, "--cache-dir", cache}, flags...)...)
	return image
}

// checkDebian13 looks at what differs from that release's defaults.
func checkDebian13(t *testing.T, b *box, cluster string) {
	t.Helper()
	const script = `. /etc/os-release && echo "Debian $VERSION_ID"
findmnt --noheadings /tmp
systemctl show --value --property ImportCredential systemd-journald systemd-networkd systemd-resolved
systemd-tmpfiles --cat-config | grep -E '^. (/var)?/tmp .*[0-9]d$'
systemctl --failed --plain --no-legend`
	for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", cluster) {
		host, instance := b.instanceOf(t, v)
		if got := strings.TrimSpace(b.lxc(t, host, "exec", instance, "--", "sh", "-c", script)); got != "Debian 13" {
			t.Errorf("%s: got\n%s\nwant Debian 13 with a lasting /tmp on its disk, no credentials and no failed unit", v.Name, got)
		}
		b.machine(t, v).Shell(t, "nft list ruleset") // with this machine's nft, which may be older
	}
}
