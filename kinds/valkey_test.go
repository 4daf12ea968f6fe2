package kinds

import (
	"io/fs"
	"os/exec"
	"strconv"
	"strings"
	"testing"
)

// fakeSentinel stands in for common.sh. A failover ends after $1 further commands, and prints a line when it starts.
const fakeSentinel = `set -e
PLEIAD_ADDRESS=own duration=$1
tick() { [ ! -e started ] || echo >>started; }
ended() { [ -e started ] && [ "$(wc -l <started)" -ge "$duration" ]; }
running() { [ -e started ] && ! ended; }
sentinel() {
  tick
  case $2 in
    failover) running || { echo failover && touch started; } ;;
    primary) ! running || echo master,failover_in_progress ;;
  esac
}
primary() { tick; ended && echo own; }
sleep() { tick; }
valkey() { :; }
reports() { :; }
await() { for _ in $(seq 20); do ! "$@" || return 0; done; false; }`

// A second failover would take the role away again.
func TestValkeyAsksForOneFailover(t *testing.T) {
	script, err := fs.ReadFile(Folder("valkey"), "scripts/promote.sh")
	if err != nil {
		t.Fatal(err)
	}
	code := strings.Replace(string(script), ". scripts/common.sh", fakeSentinel, 1)
	for duration := range 8 {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", code, "sh", strconv.Itoa(duration))
		cmd.Dir = t.TempDir()
		if out, err := cmd.CombinedOutput(); err != nil || string(out) != "failover\n" {
			t.Errorf("with a failover of %d commands: got %q and %v, want one failover", duration, out, err)
		}
	}
}
