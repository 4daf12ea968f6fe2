package kinds

import (
	"os/exec"
	"testing"
)

func TestRetry(t *testing.T) {
	for call, want := range map[string]string{"retry 60 second": "attempt\n0\n", "retry 0 second": "second did not succeed in time:\nnot yet\n1\n"} {
		shell := exec.CommandContext(t.Context(), "sh", "-c", retryScript+"second() { echo attempt; echo not yet >&2; ! mkdir tried; }\n"+call+"; echo $?")
		shell.Dir = t.TempDir()
		if got, err := shell.CombinedOutput(); string(got) != want {
			t.Errorf("%s: got %q and %v, want %q", call, got, err, want)
		}
	}
}
