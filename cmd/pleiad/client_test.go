package main

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/pleiad/pleiad/"

// clientPackages are the packages of this module that the program may link on macOS and Windows,
// in addition to those under internal/cli.
var clientPackages = []string{
	"cmd/pleiad", "internal/rules/addon", "internal/store/backup/backupfile", "client", "client/types", "internal/rules/health", "internal/store/imagefile",
	"internal/kind", "internal/auth/kubeconfig", "internal/server/localserver", "internal/model", "internal/auth/pki", "internal/rules/plan", "internal/rules/policy",
	"internal/rules/quota", "internal/base/retry", "internal/base/retry/failover", "internal/base/version", "nodeimage/archive",
	"internal/input/cloudsfile", "internal/input/flagvalue", "internal/input/folderfile", "internal/input", "internal/input/userdata", "internal/input/userfile",
	"internal/rules/manifest", "internal/rules/manifest/local", "internal/base/mask", "internal/rules/operation", "internal/rules/option", "internal/input/window",
	"internal/input/sources", "internal/base/vocabulary",
	// for "kind init" and "kind check"
	"internal/kind/declared", "internal/kind/diskspace", "internal/kind/egress", "internal/kind/firewall", "internal/kind/floating", "internal/kind/lifecycle",
	"internal/kind/nodespec", "internal/kind/nodestate", "internal/kind/programs", "internal/kind/shellcode", "internal/kind/simulation", "internal/input/yamlfile", "kinds",
}

// clientModules are the other modules that it may link.
var clientModules = []string{
	"github.com/go-jose/go-jose/v4", "github.com/google/uuid",
	"github.com/inconshreveable/mousetrap", "github.com/klauspost/compress", "github.com/lima-vm/go-qcow2reader",
	"github.com/spf13/cobra", "github.com/spf13/pflag", "go.yaml.in/yaml/v2", "go.yaml.in/yaml/v3", "golang.org/x/mod",
	"golang.org/x/oauth2", "golang.org/x/sys", "golang.org/x/term", "golang.org/x/text", "sigs.k8s.io/yaml",
	"github.com/smallstep/pkcs7", "github.com/therootcompany/xz", "golang.org/x/crypto", "golang.org/x/sync", "mvdan.cc/sh/v3",
	"github.com/coder/websocket", // for "node shell"
	// for the keytabs of "kind check"
	"github.com/jcmturner/aescts/v2", "github.com/jcmturner/gofork", "github.com/jcmturner/gokrb5/v8",
}

func TestOtherSystemsLinkOnlyTheClient(t *testing.T) {
	for _, system := range []string{"darwin", "windows"} {
		list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{with .Module}}{{$.ImportPath}} {{.Path}}{{end}}", ".")
		list.Env, list.Stderr = append(os.Environ(), "GOOS="+system, "GOARCH=amd64", "CGO_ENABLED=0"), t.Output()
		out, err := list.Output()
		if err != nil || !strings.Contains(string(out), module+"internal/cli ") {
			t.Fatalf("%s: got %q, %v; want a list with internal/cli", system, out, err)
		}
		for line := range strings.Lines(string(out)) {
			path, from, _ := strings.Cut(strings.TrimSpace(line), " ")
			own, isOwn := strings.CutPrefix(path, module)
			allowed := slices.Contains(clientModules, from)
			if isOwn {
				allowed = slices.Contains(clientPackages, own) || strings.HasPrefix(own+"/", "internal/cli/")
			}
			if !allowed {
				t.Errorf("%s: the program links %s, want only the client's packages", system, path)
			}
		}
	}
}
