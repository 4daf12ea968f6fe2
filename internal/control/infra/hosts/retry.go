package hosts

import (
	"errors"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// OperationTimeout bounds one attempt to create or delete a VM or disk, apart from the
	// copy of its image.
	OperationTimeout = time.Hour
	// CreateDeadline is how long creating a VM or disk is retried before it fails with the last
	// error.
	CreateDeadline = 15 * time.Minute
	// OrphanAfter is how long deleting a VM or disk is retried. After that it becomes an orphan,
	// so that the deletion can finish.
	OrphanAfter = time.Minute
	// ConditionDeleted of a VM or disk is False while it cannot be deleted.
	ConditionDeleted = "Deleted"
)

// IsFinal reports whether retrying cannot help.
func IsFinal(code model.Code) bool {
	return slices.Contains([]model.Code{
		model.CodeUnsupported, model.CodeNoSuchResource, model.CodeInsufficientCapacity, model.CodeNotEnoughDatastore, model.CodeQuotaError,
	}, code)
}

// IsRefused reports whether a host rejected an operation, so that retrying would not help.
func IsRefused(err error) bool {
	code := model.AsError(err).Code
	return errors.Is(err, hypervisor.ErrNotFound) || IsFinal(code) ||
		code == model.CodeHypervisorError || code == model.CodeNameTaken || code == model.CodeConcurrentTask
}
