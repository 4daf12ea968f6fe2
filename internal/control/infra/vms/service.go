package vms

import (
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/calls"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/images"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
)

// Service carries out operations on VMs that belong to no cluster.
type Service struct {
	tasks.Base
	tasks.Writer
	Ledger   *ledger.Ledger
	Sessions *hosts.Sessions
}

// Reconciler creates and deletes VMs on their hosts.
type Reconciler struct {
	tasks.Base
	Ledger   *ledger.Ledger
	Sessions *hosts.Sessions
	Images   *images.Reconciler
	Disks    *disks.Reconciler
	Nodes    Bootstrapper
	Tracker  *nodes.Tracker
	Calls    *calls.Switchboard
	Owner    string // id of this installation
}

// Bootstrapper provides the user data that a new cluster node needs to register.
type Bootstrapper interface {
	UserData(v *model.VM) ([]byte, error)
}
