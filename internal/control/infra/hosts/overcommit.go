package hosts

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// onlyOvercommit reports whether an update changes nothing that concerns the hypervisor.
func onlyOvercommit(spec model.HostUpdateSpec) bool {
	login := spec.Username + spec.Password + spec.Fingerprint
	return spec.CPUOvercommit != nil && login == "" && len(spec.Metadata) == 0 && spec.TenantID == nil
}

// setOvercommit changes the CPU overcommitment of a host, which need not be reachable.
func (s *Service) setOvercommit(ctx context.Context, task *model.Task, factor float64) error {
	return s.Update(ctx, func(tx *store.Tx) error {
		h, err := store.Lookup(tx, store.Hosts, task.Entity.ID, model.CodeHostNotFound)
		if err != nil {
			return err
		}
		h.CPUOvercommit = factor
		if err := h.CheckOvercommit(); err != nil {
			return err
		}
		return errors.Join(store.Hosts.Put(tx, h), store.Tasks.Put(tx, task))
	})
}
