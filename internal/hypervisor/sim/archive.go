package sim

import (
	"context"
	"encoding/json"
	"io"

	"github.com/pleiad/pleiad/internal/hypervisor"
)

// SaveDisks implements hypervisor.Archiver.
func (d *driver) SaveDisks(ctx context.Context, vmID string, diskIDs []string, save hypervisor.SaveFunc) (hypervisor.Notes, error) {
	contents := make([]exported, len(diskIDs))
	err := d.host.onVM(ctx, "SaveDisks", vmID, func(v *vm) {
		for i, id := range diskIDs {
			contents[i] = exported{v.boots, v.data}
			if k := d.host.visibleDisks()[id]; k != nil {
				contents[i] = exported{k.seen, k.data}
			}
		}
	})
	if err != nil {
		return nil, err
	}

	for i, id := range diskIDs {
		write := func(w io.Writer) error { return json.NewEncoder(w).Encode(contents[i]) }
		if err := save(hypervisor.SavedDisk{ID: id, Write: write}); err != nil {
			return nil, err
		}
	}
	return hypervisor.Notes{}, nil
}

// LoadVM implements hypervisor.Archiver.
func (d *driver) LoadVM(ctx context.Context, spec hypervisor.VMSpec, saved hypervisor.SavedVM) error {
	var content exported
	for i := range 1 + len(spec.Disks) {
		if err := saved.Read(i, content.read); err != nil {
			return err
		}
	}

	loaded := &vm{spec: spec, power: hypervisor.Stopped, boots: content.Seen, data: content.Data}
	return d.host.call(ctx, "LoadVM", spec.ID, func() error { return addVM(d.host, loaded) })
}

func (e *exported) read(r io.Reader) error {
	text, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, e)
}

// Boots returns how many times a VM has started with its own disks, or -1 if it does not exist.
func Boots(h *Host, id string) int {
	h.mu.Lock()
	defer h.mu.Unlock()

	if v := h.vms[id]; v != nil {
		return v.boots
	}
	return -1
}
