package manual

import (
	"slices"
	"testing"

	registry "github.com/pleiad/pleiad/internal/operation"
)

const conflictsIntroduction = `
## Conflicts

Each row is a class that is running, and each column one that you ask for.

- *refused*: nothing changes. The error names the running operation, and the command that follows or cancels it.
- *ends it*: the running task fails with ` + "`ConcurrentTask`" + `. If it was an update, a restore or a recovery rolls it back.
- *takes turns*: both go on, but [no node goes down that the cluster cannot spare](../use/operations.md).
- *runs*: the two do not disturb each other.

`

func TestOperationsReference(t *testing.T) {
	body := "[When operations meet](../use/operations.md) explains the rules.\n\n" + Header("operation", "name in the API", "class", "canceling it will")
	var classes []registry.Class
	for _, op := range registry.All {
		if op.Class == "" {
			continue
		}

		body += Row(op.Title, "`"+op.Name+"`", string(op.Class), op.Cancel)
		if !slices.Contains(classes, op.Class) {
			classes = append(classes, op.Class)
		}
	}

	header := []string{"running"}
	for _, next := range registry.Columns {
		header = append(header, string(next))
	}
	body += conflictsIntroduction + Header(header...)
	for _, running := range classes {
		cells := []string{"**" + string(running) + "**"}
		for _, next := range registry.Columns {
			cells = append(cells, string(registry.Between(running, next)))
		}
		body += Row(cells...)
	}

	CheckReference(t, "operations", "Operations on a cluster", body)
}
