package plan

import (
	"strings"
	"testing"
)

func TestLastWordsAreRedacted(t *testing.T) {
	const secret = "correct-horse-battery"
	r := Report{Observed: []Observed{{ID: "disks", Output: "/ 90\n" + RestartPrefix + "patroni 3 crashing cannot log in with " + secret + "\n"}}}
	if !r.HasExcerpts() {
		t.Fatal("got a report without excerpts, want the last words to count")
	}

	r.Redact([]string{secret})
	if got := r.Observed[0].Output; strings.Contains(got, secret) || !strings.HasPrefix(got, "/ 90\nrestarted patroni 3 crashing cannot") {
		t.Errorf("got %q, want all but the secret", got)
	}
}
