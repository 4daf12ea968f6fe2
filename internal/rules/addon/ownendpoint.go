package addon

import "github.com/pleiad/pleiad/internal/model"

// AddressesIn is like Addresses, but a cluster with the user's own endpoint has none for its add-ons.
// It refuses an add-on that cannot do without.
func AddressesIn(cl *model.Cluster, a *model.AddOn, values map[string]string) (int, error) {
	wanted := Addresses(a, values)
	switch {
	case wanted == 0 || cl.EndpointHost == "":
		return wanted, nil
	case a.WithoutAddresses:
		return 0, nil
	}

	return 0, model.Errorf(model.CodeUnsupported, "add-on %s needs a floating address, which a cluster with an endpointHost does not have", a.Name).
		WithAction("leave it out; if it is one of Pleiad's own, an image from v0.7.0 on may do without")
}
