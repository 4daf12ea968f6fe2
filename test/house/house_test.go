// Package house checks the rules of the repository: the order of imports, the purity of
// the packages that decide, and the size and content of types, packages and files.
package house

import (
	"bytes"
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	module  = "github.com/pleiad/pleiad/"
	control = "internal/control"
)

// rooms lists the packages in order. Each may import only those on earlier lines, so imports
// cannot form a cycle. An entry includes its subpackages, unless they are listed themselves.
var rooms = [][]string{
	{"internal/input", "internal/base/vocabulary"},
	{"internal/input/userfile", "internal/input/window"},
	{"internal/input/yamlfile", "internal/input/folderfile", "internal/input/flagvalue"},
	{"internal/model", "internal/base/mask", "internal/base/version", "internal/server/settings"},
	{"internal/input/cloudsfile", "internal/input/userdata", "internal/input/sources", "internal/rules/quota", "internal/rules/policy", "internal/base/throttle"},
	{"internal/rules/placement", "internal/rules/addon", "internal/rules/setup", "internal/rules/health", "internal/rules/timeline", "internal/base/logtext", "internal/rules/operation", "internal/rules/option"},
	{"internal/rules/webhook", "internal/rules/manifest", "internal/rules/clusterrule", "internal/rules/hours"},
	{"internal/rules/plan"},
	{"internal/kind"},
	{"internal/kind/quantity"},
	{"internal/kind/nodespec", "internal/kind/nodestate", "internal/kind/autoscale", "internal/kind/kubesettings", "internal/kind/shellcode"},
	{"internal/kind/diskspace", "internal/kind/egress", "internal/kind/etcdspace", "internal/kind/firewall", "internal/kind/floating",
		"internal/kind/programs"},
	{"internal/kind/lifecycle"},
	{"internal/kind/kubernetes", "internal/kind/declared", "internal/kind/kubeobjects"},
	{"kinds"},
	{"internal/kind/simulation"},
	{"internal/kind/kindtest"}, // only the kinds' tests import it
	{"internal/auth/pki", "internal/base/retry", "internal/base/process"},
	{"internal/auth/idp", "internal/auth/kubeconfig", "internal/auth/passwordcheck", "web"},
	{"internal/testutil/borrowed", "internal/testutil/wiretest", "internal/testutil/porttest", "internal/testutil/programtest", "internal/testutil/tofutest", "internal/testutil/ttytest", "internal/base/atomicfile"},
	{"internal/server/localserver"},
	{"nodeimage/archive"},
	{"internal/store"},
	{"internal/store/backup"},
	{"internal/store/imagefile", "internal/store/blob"},
	{"internal/hypervisor", "internal/store/restic"},
	{"internal/hypervisor/lxd/lxdapi"},
	{"internal/hypervisor/lxd/lxdhost"}, // the LXD driver's tests run a real daemon
	{"internal/hypervisor/ec2", "internal/hypervisor/ironic", "internal/hypervisor/openstack", "internal/hypervisor/machine", "internal/hypervisor/lxd", "internal/hypervisor/libvirt", "internal/hypervisor/vsphere", "internal/hypervisor/sim"},
	{"internal/hypervisor/conformance"},
	{"internal/node/bootstrap", "internal/node/call", "internal/node/endpoint"},
	{"internal/node/csi", "internal/node", "internal/node/machined"},
	{"internal/control/simnode"},
	{"internal/control/base/tasks"},
	{"internal/control/base/metering"},
	{"internal/control/base/reconcile", "internal/control/base/ledger", "internal/control/base/history", "internal/control/base/preconditions", "internal/control/base/applied"},
	{"internal/control/base/audit", "internal/control/base/usage", "internal/control/base/undo", "internal/control/base/changes"},
	{"internal/control/tenant/tenancy"},
	{"internal/control/tenant/accounts"},
	{"internal/control/infra/subnets", "internal/control/infra/hosts", "internal/control/infra/nodes", "internal/control/infra/calls"},
	{"internal/control/infra/deployment", "internal/control/infra/disks", "internal/control/infra/authority"},
	{"internal/control/infra/firewalls"},
	{"internal/control/infra/images", "internal/control/infra/buckets", "internal/control/infra/machines", "internal/control/infra/protection"},
	{"internal/control/infra/vms", "internal/control/infra/repositories"},
	{"internal/control/infra/orphans", "internal/control/infra/moves"},
	{"internal/control/cluster/observer", "internal/control/cluster/steady", "internal/control/cluster/backuproom"},
	{"internal/control/cluster/backupfiles"},
	{"internal/control/cluster/projectrules"},
	{"internal/control/cluster/webhooks", "internal/control/cluster/changelogs", "internal/control/cluster/copies"},
	{"internal/control/cluster/addons", "internal/control/cluster/endpoints", "internal/control/cluster/volumes", "internal/control/cluster/datadisks", "internal/control/cluster/sidetask"},
	{"internal/control/cluster/admission", "internal/control/cluster/restoretests", "internal/control/cluster/disruptions",
		"internal/control/cluster/conversions", "internal/control/cluster/nodefacts"},
	{"internal/control/cluster/updates", "internal/control/cluster/actions", "internal/control/cluster/teardown"},
	{"internal/control/cluster/clusters"},
	{"internal/control/cluster/rotations"},
	{"internal/control/cluster/monitoring", "internal/control/cluster/imports", "internal/control/cluster/logins",
		"internal/control/cluster/upgrades", "internal/control/cluster/servicing"},
	{"internal/control/cluster/nodeaccess", "internal/control/cluster/solo", "internal/control/cluster/workloads", "internal/control/cluster/mounts"},
	{"internal/control/cluster/databackups", "internal/control/cluster/trials"},
	{"internal/control/cluster/contents"},
	{"internal/control/cluster/pools", "internal/control/cluster/warm", "internal/control/cluster/backups", "internal/control/cluster/photon"},
	{"internal/control/cluster/losses", "internal/control/cluster/deleted", "internal/control/cluster/datarestores"},
	{"internal/control/files/objects", "internal/control/files/rehearsal"},
	{"internal/control/files/drift"},
	{"internal/control/files/sets"},
	{"internal/control"},
	{"internal/control/controltest"},
	{"internal/docker/spec", "internal/docker/imagecache"},
	{"internal/docker"},
	{"internal/api"},
	{"client"},
	{"internal/rules/manifest/local"},
	{"github.com/pleiad/pleiad"}, // the root package
	{"docs"},
	{"nodeimage/internal/source"},
	{"nodeimage/internal/kindrecipe", "nodeimage/internal/upstream", "nodeimage/internal/sbom"},
	{"nodeimage"},
	{"internal/cli"},
	{"internal/server"},
	{"internal/devbox"},
	{"internal/server/manual"}, // late, so that a changed page repeats few tests
	{"cmd"},
	{"test"},
}

// pure rooms do no I/O, read no clock, start no goroutine.
var pure = []string{
	"internal/base/vocabulary", "internal/base/mask", "internal/base/logtext", "internal/input", "internal/model", "internal/rules",
	"internal/kind", "internal/docker/spec",
}

// impure packages lie inside pure rooms, but read files or flags.
var impure = []string{"internal/rules/manifest/local", "internal/kind/kindtest", "internal/input/userfile", "internal/input/folderfile", "internal/input/flagvalue"}

// banned lists the packages that pure rooms must not import.
var banned = []string{
	"context", "crypto/rand", "io/fs", "log", "log/slog", "net", "net/http", "os", "os/exec", "os/signal",
	"path/filepath", "runtime", "syscall",
}

// clock lists the functions of package time that read the clock or wait.
var clock = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTicker", "NewTimer"}

type pkg struct {
	ImportPath string
	Dir        string
	Doc        string
	Imports    []string
	GoFiles    []string
}

func packages(t *testing.T) []pkg {
	t.Helper()
	cmd := exec.Command("go", "list", "-json=ImportPath,Dir,Doc,Imports,GoFiles", "./...")
	cmd.Dir = root(t)
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var all []pkg
	dec := json.NewDecoder(bytes.NewReader(out))
	for {
		var p pkg
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
}

func root(t *testing.T) string {
	t.Helper()
	dir, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// room returns the index of the room a package is in, and the room's name.
func room(path string) (int, string) {
	best, name := -1, ""
	for i, line := range rooms {
		for _, r := range line {
			if (path == r || strings.HasPrefix(path, r+"/")) && len(r) > len(name) {
				best, name = i, r
			}
		}
	}
	return best, name
}

func TestRoomsImportOnlyRoomsAbove(t *testing.T) {
	for _, p := range packages(t) {
		path := strings.TrimPrefix(p.ImportPath, module)
		at, name := room(path)
		if at < 0 || strings.HasPrefix(path, control+"/") && name != path {
			t.Errorf("%s is in no room: give it one in rooms, and a line in docs/architecture.md", path)
			continue
		}
		for _, imp := range p.Imports {
			if !strings.HasPrefix(imp, module) {
				continue
			}
			other := strings.TrimPrefix(imp, module)
			below, otherName := room(other)
			if below > at || (below == at && otherName != name) {
				t.Errorf("%s imports %s, which is not above it", path, other)
			}
		}
	}
}

func TestPureRoomsHaveNoSideEffects(t *testing.T) {
	for _, p := range packages(t) {
		path := strings.TrimPrefix(p.ImportPath, module)
		if slices.Contains(impure, path) || !slices.ContainsFunc(pure, func(r string) bool { return path == r || strings.HasPrefix(path, r+"/") }) {
			continue
		}
		for _, imp := range p.Imports {
			if slices.Contains(banned, imp) {
				t.Errorf("pure room %s imports %s", path, imp)
			}
		}
		for _, name := range p.GoFiles {
			f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(f, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.GoStmt:
					t.Errorf("pure room %s starts a goroutine in %s", path, name)
				case *ast.SelectorExpr:
					if x, ok := n.X.(*ast.Ident); ok && x.Name == "time" && slices.Contains(clock, n.Sel.Name) {
						t.Errorf("pure room %s uses time.%s in %s", path, n.Sel.Name, name)
					}
				}
				return true
			})
		}
	}
}

func TestEveryPackageHasAComment(t *testing.T) {
	for _, p := range packages(t) {
		if len(p.GoFiles) > 0 && len(p.Doc) < 20 {
			t.Errorf("%s has no package comment", p.ImportPath)
		}
	}
}

var (
	sleep    = regexp.MustCompile(`time\.Sleep\(`)
	leftOver = regexp.MustCompile(`\b(TODO|FIXME|XXX)\b`)
	// mirror matches the hosts of registries and mirrors. They must come from the
	// machine's configuration or from a flag.
	mirror = regexp.MustCompile(`\b(deb|security|ftp[a-z.]*)\.debian\.org|\bproxy\.golang\.org|\bsum\.golang\.org|\bregistry\.npmjs\.org`)
	// publicImage matches a container image in a public registry. Nodes and tests must not need one.
	publicImage = regexp.MustCompile(`\b(registry\.k8s|docker|quay|ghcr)\.io/`)
	// namesUpstream matches the list of what "image build --from upstream" downloads, its page and its tests.
	namesUpstream = regexp.MustCompile(`^(nodeimage/(kubernetes/upstream\.yaml|origin_test\.go)|docs/hosts/kubernetes-images\.md|test/e2e/(mirrors|upstream)_test\.go)$`)
)

// apiContract may have any size. It is generated, but committed so that reviews show changes of the API.
const apiContract = "internal/api/testdata/openapi.json"

func TestFilesKeepTheHouseRules(t *testing.T) {
	const maxBytes = 400_000
	cmd := exec.Command("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	cmd.Dir = root(t)
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("git ls-files: %v", err)
	}
	files := strings.Split(strings.TrimRight(string(out), "\x00"), "\x00")
	if len(files) < 10 {
		t.Fatalf("only %d files found", len(files))
	}
	for _, name := range files {
		b, err := os.ReadFile(filepath.Join(root(t), name))
		if errors.Is(err, fs.ErrNotExist) {
			continue // deleted, not committed yet
		} else if err != nil {
			t.Fatal(err)
		}
		if len(b) > maxBytes && name != apiContract {
			t.Errorf("%s has %d bytes: binaries and generated data do not belong here", name, len(b))
		}
		if strings.HasPrefix(name, "test/house/") {
			continue
		}
		if found := mirror.Find(b); found != nil {
			t.Errorf("%s names %s: take it from the machine's configuration", name, found)
		}
		if found := publicImage.Find(b); found != nil && !namesUpstream.MatchString(name) {
			t.Errorf("%s names %s: take it from the machine's configuration", name, found)
		}
		if !strings.HasSuffix(name, ".go") {
			continue
		}
		if leftOver.Match(b) {
			t.Errorf("%s contains a marker for unfinished work", name)
		}
		if strings.HasSuffix(name, "_test.go") && sleep.Match(b) {
			t.Errorf("%s sleeps for a fixed time; wait for an event instead", name)
		}
	}
}

// TestRulesCatch proves that the rules above can fail.
func TestRulesCatch(t *testing.T) {
	if at, _ := room("internal/store"); at < 0 {
		t.Error("a known room was not found")
	}
	if at, _ := room("internal/unheard-of"); at >= 0 {
		t.Error("an unknown room was found")
	}
	model, _ := room("internal/model")
	kube, name := room("internal/kind/kubernetes/manifests")
	if model >= kube || name != "internal/kind/kubernetes" {
		t.Errorf("got position %d for model and %d for %s, want model before internal/kind/kubernetes", model, kube, name)
	}
	if !sleep.MatchString("time.Sleep(1)") || !leftOver.MatchString("// TODO: x") || !mirror.MatchString("https://deb."+"debian.org/debian") || mirror.MatchString("debian.org") {
		t.Error("patterns do not match what they look for")
	}
}
