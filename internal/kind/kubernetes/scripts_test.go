package kubernetes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// fakeKubectl knows one node, "here". If the file "budget" exists, the node cannot be
// drained, and a dry run of the eviction fails with the API server's message.
const fakeKubectl = `#!/bin/sh
cd "$(dirname "$0")"
case "$*" in
"get node here "*) echo node/here ;;
"get node "*) ;;
"drain here "*)
  [ -e budget ] || exit 0
  echo 'evicting pod shop/web-1'
  echo 'error when evicting pods/"web-1" -n "shop" (will retry after 5s): Cannot evict pod as it would violate the pod'"'"'s disruption budget.' >&2
  echo 'error: unable to drain node "here" due to error: global timeout reached: 60s' >&2
  exit 1 ;;
"create --raw /api/v1/namespaces/shop/pods/web-1/eviction "*)
  grep -q '"dryRun":\["All"\]' || exit 2
  echo '	{"code":429,"details":{"causes":[{"message":"The disruption budget web needs 2 healthy pods and has 2 currently"}]}}' >&2
  exit 1 ;;
*) exit 9 ;;
esac
`

// The reason why a pod was not evicted must be printed last, because users see the last line.
func TestDrainScript(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	write("kubectl", fakeKubectl)
	drain := func(node string) (string, error) {
		cmd := exec.Command("sh", "-c", drainScript, "sh", node, "--timeout=60s")
		cmd.Env = append(os.Environ(), "PATH="+dir+":/usr/bin:/bin")
		out, err := cmd.CombinedOutput()
		return strings.TrimSpace(string(out)), err
	}
	for _, node := range []string{"here", "unknown"} {
		if out, err := drain(node); err != nil {
			t.Errorf("draining node %s: %v: %s", node, err, out)
		}
	}
	write("budget", "")
	const says = "pod shop/web-1 stays: The disruption budget web needs 2 healthy pods and has 2 currently"
	if out, err := drain("here"); err == nil || !strings.HasSuffix(out, says) {
		t.Errorf("got error %v and output %q, want an error and output that ends with %q", err, out, says)
	}
}

// forgetKubectl logs what it deletes. It fails for the arguments that match the pattern FAIL.
const forgetKubectl = `#!/bin/sh
case "$*" in
"get node here "*) echo node/here ;;
"get pods "*) echo daemon ;;
delete*) echo "$*" | sed 's/ --ignore-not-found//; s/--filename -/pods/' >>"$(dirname "$0")/log" ;;
esac
case "$*" in $FAIL) exit 1 ;; esac
`

func TestForgetScriptStopsDaemons(t *testing.T) {
	const node, gently, force = "delete node here --timeout 10s\n", "delete pods --timeout 10s\n", "delete pods --force --wait=false\n"
	for name, tt := range map[string]struct {
		node, variable, want string
		fails                bool
	}{
		"running node":    {"here", "FAIL=", node + gently, false},
		"stopped node":    {"here", "STOPPED=true", node + force, false},
		"second attempt":  {"deleted", "FAIL=", gently, false},
		"slow pod":        {"here", "FAIL=*--filename*--timeout*", node + gently + force, false},
		"refusing policy": {"here", "FAIL=*--filename*", node + gently + force, false},
		"finalizer":       {"here", "FAIL=delete node*", node, true},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "kubectl"), []byte(forgetKubectl), 0o700); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), "sh", "-c", forgetScript, "sh", tt.node)
		cmd.Env = []string{"PATH=" + dir + ":/usr/bin:/bin", tt.variable}
		err := cmd.Run()
		if got, _ := os.ReadFile(filepath.Join(dir, "log")); string(got) != tt.want || (err != nil) != tt.fails {
			t.Errorf("%s: got error %v and\n%swant a failure: %t, and\n%s", name, err, got, tt.fails, tt.want)
		}
	}
}
