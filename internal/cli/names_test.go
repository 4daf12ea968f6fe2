package cli

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestNamesAndKeywordsInAnyCase(t *testing.T) {
	s := newTestServer(t)
	s.zones.put(model.Zone{Meta: model.Meta{ID: "1", Name: "north", Warnings: []string{"it has a twin"}}})
	s.zones.put(model.Zone{Meta: meta("2", "NORTH")})
	s.flavors.put(model.Flavor{ID: "3", Name: "small", Kind: model.FlavorEphemeralDisk})
	c := loggedIn(t, s)
	for _, step := range []struct {
		line, want string
		code       int
	}{
		{"cluster show DEMO -t Acme -p WEB", clusterID, ExitOK},
		{"cluster list --name Demo", "Total: 1", ExitOK},
		{"zone list --name NORTH", "Total: 1", ExitOK},
		{"zone show north", "it has a twin", ExitOK},
		{"zone show North", "use an id instead: 1, 2", 1},
		{"flavor list -k EPHEMERAL_DISK", "Total: 1", ExitOK},
		{"flavor list -k disk", "must be one of vm, ephemeral-disk, persistent-disk", ExitUsage},
		{"host credentials SSH_KEY", "", ExitOK},
		{"task list -s FAILED", "COMPLETED, ERROR", 1},
		{"task list -e demo", "takes an id", ExitOK},
		{"access list Project/Web", "Total", ExitOK},
		{"project iam add web -p nora -r OWNER", "", ExitOK},
	} {
		stdout, stderr, code := c.run("", strings.Fields(step.line)...)
		if code != step.code || !strings.Contains(stdout+stderr, step.want) {
			t.Errorf("pleiad %s: got exit %d and %q, want exit %d and %q", step.line, code, stdout+stderr, step.code, step.want)
		}
	}
}
