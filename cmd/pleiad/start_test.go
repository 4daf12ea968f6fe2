package main

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"
)

// TestStartIsCheap limits the work of package initialization. Every command pays for it, and so does
// every run of kubectl, which gets its token from pleiad.
func TestStartIsCheap(t *testing.T) {
	const maxBytes = 1 << 20
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^$")
	cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	trace, err := cmd.CombinedOutput()
	packages := regexp.MustCompile(`(?m)^init (github\.com/pleiad/\S+) .* (\d+) bytes`).FindAllStringSubmatch(string(trace), -1)
	if err != nil || len(packages) == 0 {
		t.Fatalf("got error %v and\n%s\nwant a trace of the initialization", err, trace)
	}
	for _, p := range packages {
		if bytes, _ := strconv.Atoi(p[2]); bytes > maxBytes {
			t.Errorf("%s: got %d bytes allocated at the start, want at most %d", p[1], bytes, maxBytes)
		}
	}
}
