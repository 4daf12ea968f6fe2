package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestCopyOmitsWhatEmptyFlagsTurnOff(t *testing.T) {
	server := newTestServer(t)
	loggedIn(t, server).mustRun("", "-n", "cluster", "create", "-n", "copy", "-k", "KUBERNETES", "--from-backup", goneID,
		"--upgrade-window", "", "--deletion-protection=false", "--search-domains", "", "--etcd", "0")

	got := lastRequest[model.ClusterCreateSpec](t, server.requests).Omit
	if want := []string{"searchDomains", "upgradeWindow", "deletionProtection", "etcdCount"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRestoreSaysWhatIsWrong(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	for args, want := range map[string]string{
		"demo --time soon":       `Error: --time: "soon" is not a time`,
		"demo --time 2099-01-01": "Error: --time: 2099-01-01T00:00:00Z is in the future\nNext: a time without a zone",
		"demo --time latest":     "cluster demo has no backup",
		"demo":                   "cluster demo has no backup",
		"other":                  `there is no cluster backup "other"`,
	} {
		_, stderr, code := c.run("", strings.Fields("cluster backup restore -t acme -p web "+args)...)
		if code == ExitOK || !strings.Contains(stderr, want) {
			t.Errorf("%s: got exit %d and %q, want %q", args, code, stderr, want)
		}
	}
}
