package vms

import (
	"github.com/pleiad/pleiad/internal/control/disks"
	"github.com/pleiad/pleiad/internal/control/hosts"
	"github.com/pleiad/pleiad/internal/control/images"
	"github.com/pleiad/pleiad/internal/control/ledger"
	"github.com/pleiad/pleiad/internal/control/nodes"
	"github.com/pleiad/pleiad/internal/control/tasks"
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
	Owner    string // id of this installation
}

// Bootstrapper provides the user data that a new cluster node needs to register.
type Bootstrapper interface {
	UserData(v *model.VM) ([]byte, error)
}
