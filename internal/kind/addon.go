package kind

import "github.com/pleiad/pleiad/internal/model"

// AddOnInput is what an add-on needs to know about the installation, such as another cluster's address.
type AddOnInput struct {
	// Data may contain secrets.
	Data map[string]string
	// Waiting says why there is no data. The add-on is left as it is in the meantime.
	Waiting string
}

// AddOnStatus is the observed state of one of a cluster's add-ons.
type AddOnStatus struct {
	// Version is empty if it is not known.
	Version string
	Health  model.Condition
	// Removed is set once the objects of a disabled add-on are gone.
	Removed bool
}
