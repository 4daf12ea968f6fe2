package tenancy

import (
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
)

// Service carries out operations on tenants, resource tickets, projects and flavors.
type Service struct {
	tasks.Base
	tasks.Writer
	Ledger *ledger.Ledger
}
