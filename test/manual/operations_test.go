package manual

import (
	"slices"
	"testing"

	registry "github.com/pleiad/pleiad/internal/rules/operation"
)

func TestOperationsReference(t *testing.T) {
	const page = "docs/use/operations.md"

	operations := Header("operation", "name in the API", "class", "canceling it will")
	var classes []registry.Class
	for _, op := range registry.All {
		if op.Class == "" {
			continue
		}

		operations += Row(op.Title, "`"+op.Name+"`", string(op.Class), op.Cancel)
		if !slices.Contains(classes, op.Class) {
			classes = append(classes, op.Class)
		}
	}

	CheckTable(t, page, operations)

	header := []string{"running"}
	for _, next := range registry.Columns {
		header = append(header, string(next))
	}
	conflicts := Header(header...)
	for _, running := range classes {
		cells := []string{"**" + string(running) + "**"}
		for _, next := range registry.Columns {
			cells = append(cells, string(registry.Between(running, next)))
		}
		conflicts += Row(cells...)
	}

	CheckTable(t, page, conflicts)
}
