package hosts

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// onlyPlacement reports whether an update changes nothing that concerns the hypervisor.
func onlyPlacement(spec model.HostUpdateSpec) bool {
	login := spec.Username + spec.Password + spec.Fingerprint
	return (spec.CPUOvercommit != nil || spec.Labels != nil) && login == "" && len(spec.Metadata) == 0 && spec.TenantID == nil
}

// setPlacement changes the CPU overcommitment and the labels of a host, if the update has them.
func setPlacement(h *model.Host, spec model.HostUpdateSpec) error {
	if spec.Labels != nil {
		h.Labels = spec.Labels
	}
	if spec.CPUOvercommit == nil {
		return nil
	}
	h.CPUOvercommit = *spec.CPUOvercommit
	return h.CheckOvercommit()
}

// updatePlacement stores such a change of a host, which need not be reachable.
func (s *Service) updatePlacement(ctx context.Context, task *model.Task, spec model.HostUpdateSpec) error {
	return s.Update(ctx, func(tx *store.Tx) error {
		h, err := store.Lookup(tx, store.Hosts, task.Entity.ID, model.CodeHostNotFound)
		if err != nil {
			return err
		}
		if err := setPlacement(h, spec); err != nil {
			return err
		}
		return errors.Join(store.Hosts.Put(tx, h), store.Tasks.Put(tx, task))
	})
}
