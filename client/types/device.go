// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Devices are numbers of PCI devices, by their PCI ID. Its methods do not change it.
type Devices map[string]int

// HostDevice is a model of PCI device that a host can pass through to VMs.
type HostDevice struct {
	// PCI ID: the vendor and the model.
	ID   string `json:"id"`
	Name string `json:"name,omitempty"`
	// Number of such devices for Pleiad's VMs, in use or free.
	Count int `json:"count"`
	// Largest number in one of the host's machines, if it has several.
	PerVM int `json:"perVm,omitempty"`
}
