// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Title returns the host's display name: its name, or its address and scope if it has none.
func (h *Host) Title() string {
	if h.Name != "" {
		return h.Name
	}
	if h.Scope != "" {
		return h.Address + " (" + h.Scope + ")"
	}
	return h.Address
}
