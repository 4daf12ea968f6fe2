package hosts

import (
	"context"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Noun is the name under which hosts are reconciled.
const Noun = "host"

const (
	stepProvision = "PROVISION_HOST"
	// FactsInterval is the time between health checks of a host that answers.
	FactsInterval = time.Minute
	// retryInterval is the time between health checks of a host that is unreachable or being
	// evacuated.
	retryInterval = 5 * time.Second
	// LoginInterval is the time between logins with a password that the host has rejected.
	LoginInterval = 15 * time.Minute
	// Timeout bounds a health check, and a test connection that a user waits for. It is below the
	// API's limit for a request. Drivers report an address that does not answer sooner.
	Timeout = 50 * time.Second
	// registerTimeout bounds the first contact with a host, which includes its inspection.
	registerTimeout = 2 * time.Minute
	// CleanTimeout bounds how long removing our images may delay the deletion of a host.
	CleanTimeout = 30 * time.Second
	// reasonRequested, as the reason of the Reachable condition, requests an immediate health
	// check.
	reasonRequested = "LookAskedFor"
)

// Images tracks which hosts have copies of which images.
type Images interface {
	// OnHost returns the images that a host has copies of.
	OnHost(hostID string) ([]*model.Image, error)
	// ForgetCopies removes a host's copies from the records of images.
	ForgetCopies(tx *store.Tx, images []*model.Image, hostID string) error
}

// Service carries out operations on hosts and availability zones.
type Service struct {
	tasks.Base
	tasks.Writer
	Sessions   *Sessions
	Connectors hypervisor.Connectors
	Images     Images
	Ledger     *ledger.Ledger
}

// Reconciler registers hosts and checks their health.
type Reconciler struct {
	tasks.Base
	Sessions   *Sessions
	Connectors hypervisor.Connectors
	Images     Images
	// Sweep compares the VMs and disks on a reachable host with the store.
	Sweep func(ctx context.Context, w *reconcile.Writer, hostID string) error
	// SyncNetworks creates, updates and deletes the networks of subnets on a host.
	SyncNetworks func(ctx context.Context, w *reconcile.Writer, hostID string) error
	// MoveVMs moves the standalone VMs of a host for the task of an evacuation, which is "" if there is none.
	// It returns, by id, what to tell the operator about them.
	MoveVMs func(ctx context.Context, w tasks.Writer, hostID, evacuation string) (map[string]string, error)

	reachability reachability
}
