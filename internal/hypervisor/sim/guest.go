package sim

// Edit gives the data of a disk to a guest, which returns what the disk holds afterwards. path is where the VM has a
// persistent disk, or "" for its own disks. Edit reports whether the VM has such a disk.
func Edit(h *Host, vmID, path string, edit func(data string) string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()

	if v := h.vms[vmID]; v != nil && path == "" {
		v.data = edit(v.data)
		return true
	}

	for _, k := range h.visibleDisks() {
		if at, attached := k.at[vmID]; attached && at == path {
			k.data = edit(k.data)
			return true
		}
	}

	return false
}
