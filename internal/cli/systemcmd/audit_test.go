package systemcmd

import (
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/cli/kit"
)

func TestSinceReadsWhatTheAuditLogPrints(t *testing.T) {
	now := time.Date(2027, 1, 31, 8, 0, 0, 0, time.UTC)
	const want = "2027-01-30T08:00:00Z"
	for _, text := range []string{kit.TimeText(now.Add(-24 * time.Hour).UnixMilli()), "2027-01-30T08:00:00", "24h", "-24h", "1d"} {
		if got, err := parseSince(text, now); got != want || err != nil {
			t.Errorf("--since %s: got %s and %v, want %s", text, got, err, want)
		}
	}
}
