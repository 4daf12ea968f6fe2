package tenancy

import (
	"github.com/pleiad/pleiad/internal/control/ledger"
	"github.com/pleiad/pleiad/internal/control/tasks"
)

// Service carries out operations on tenants, resource tickets, projects and flavors.
type Service struct {
	tasks.Base
	tasks.Writer
	Ledger *ledger.Ledger
}
