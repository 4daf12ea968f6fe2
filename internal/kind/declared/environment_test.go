package declared

import (
	"strings"
	"testing"
)

// Just after a failover, no node may count as working.
func TestPostgreSQLAlwaysNamesServersToReadFrom(t *testing.T) {
	files := readFolder("../../../kinds/postgresql")
	k := mustLoad(files)
	in := scope{Nodes: map[string]nodesFacts{"server": {{Address: "192.0.2.1"}}}, Members: map[string]nodesFacts{"server": {}, "replica": {}}}
	if got, err := k.execute(k.spec.Access.Env["PG_REPLICAS"], in); !strings.HasPrefix(got, "host=192.0.2.1 ") {
		t.Errorf("got %q and %v, want the server's address", got, err)
	}
}
