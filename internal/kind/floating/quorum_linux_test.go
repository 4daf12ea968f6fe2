package floating

import (
	"testing"

	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

func TestYieldToQuorum(t *testing.T) {
	network := wiretest.New(t)
	network.Shell(t, "ip link add lan up type bridge")
	own, other := network.Plug(t, "lan", "own", "10.0.0.1/24"), network.Plug(t, "lan", "other", "10.0.0.2/24")
	expect := func(when, check, quorum, want string) {
		t.Helper()
		code := YieldToQuorum(check, quorum, "10.0.0.1", "10.0.0.9")
		if got := own.Shell(t, `sh -c "$1" && printf keeps || printf yields`, code); got != want {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}

	own.Shell(t, "ip address add 10.0.0.9/24 dev eth0")
	expect("the check fails", "exec false", "exec true", "yields")
	expect("alone without a quorum", "exec true", "exec false", "keeps")
	other.Shell(t, "ip address add 10.0.0.9/24 dev eth0")
	expect("in the majority", "exec true", "exec true", "keeps")
	expect("in the minority", "exec true", "exec false", "yields")

	announced := "sleep() { ip neighbor replace 10.0.0.9 dev eth0 lladdr 02:00:00:00:00:03 nud stale; }\n" +
		YieldToQuorum("exec true", "exec false", "10.0.0.1", "10.0.0.9")
	if got := own.Shell(t, `sh -c "$1" && printf keeps || printf yields`, announced); got != "yields" {
		t.Errorf("a third node announces the address meanwhile: got %q, want %q", got, "yields")
	}

	other.Shell(t, "ip address delete 10.0.0.9/24 dev eth0")
	expect("the majority is gone", "exec true", "exec false", "keeps")

	for code, want := range map[string]string{
		RequireQuorum("exec true", "exec true"): "keeps", RequireQuorum("exec true", "exec false"): "yields", RequireQuorum("exec false", "exec true"): "yields",
	} {
		if got := own.Shell(t, `sh -c "$1" && printf keeps || printf yields`, code); got != want {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}
