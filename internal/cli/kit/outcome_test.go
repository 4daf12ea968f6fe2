package kit

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

func TestOutcomeNamesTheNode(t *testing.T) {
	for operation, want := range map[string]string{
		model.OpRestartNode: "Restarted node db-server-0 of cluster db",
		model.OpReplaceNode: "db-server-3 has replaced node db-server-0 of cluster db",
	} {
		options := map[string]string{model.OptionChange: "db-server-0", model.OptionSuccessor: "db-server-3"}
		task := types.Task{Operation: operation, Entity: types.Entity{Kind: "cluster", ID: "1"}, EntityName: "db", Steps: []types.Step{{Options: options}}}
		if got := OutcomeText(task); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
