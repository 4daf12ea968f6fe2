package hosts

import (
	"errors"
	"maps"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// completeTarget gives a spec the plain address, the login, the fingerprint and the driver that it
// implies. It returns the description of the driver.
func (s *Service) completeTarget(spec *model.HostCreateSpec) (none hypervisor.Description, _ error) {
	given, err := input.HostAddress(spec.Address)
	if err == nil {
		given, err = given.WithLogin(spec.Username, spec.Password)
	}
	if err != nil {
		return none, model.Errorf(model.CodeInvalidEntity, "address %v", err)
	}
	spec.Address, spec.Username, spec.Password = given.Address, given.Username, given.Password
	if err := takeFields(spec); err != nil {
		return none, err
	}
	if spec.Driver == "" && s.Connectors[given.Driver] != nil {
		spec.Driver = given.Driver
	} else if spec.Driver == "" {
		spec.Driver = s.Connectors.For(hypervisor.Target{Address: given.Address, Username: given.Username, Password: given.Password})
	}
	name, err := input.Keyword(spec.Driver, s.Connectors.Names()...)
	if err != nil {
		return none, model.Errorf(model.CodeHostDriver, "this server has no driver %q", model.Clip(spec.Driver)).
			With("driver", model.Clip(spec.Driver)).WithAction("use one of: %s", strings.Join(s.Connectors.Names(), ", "))
	}
	spec.Driver = name
	driver := s.Connectors[name].Describe()
	return driver, checkAddress(name, driver, given)
}

// checkAddress refuses an address that a driver cannot connect to.
func checkAddress(name string, driver hypervisor.Description, given input.Host) error {
	if driver.CheckAddress == nil {
		if given.IsURI() {
			return model.Errorf(model.CodeInvalidEntity, "address must be a host name or an IP address with an optional port, an https URL, or unix:PATH for the driver %s", name).
				WithAction("remove the scheme, or choose the driver that has it")
		}
		return nil
	}
	err := driver.CheckAddress(given.Address)
	if _, ok := errors.AsType[*model.Error](err); err != nil && !ok {
		return model.Errorf(model.CodeInvalidEntity, "address: %v", err)
	}
	return err
}

// takeFields moves the driver and the fingerprint from a spec's metadata to its fields. Photon's
// clients have no other way to send them.
func takeFields(spec *model.HostCreateSpec) error {
	spec.Metadata = maps.Clone(spec.Metadata)
	fields := map[string]*string{"driver": &spec.Driver, "fingerprint": &spec.Fingerprint}
	for key, value := range spec.Metadata {
		field := fields[strings.ToLower(key)]
		if field == nil {
			continue
		}
		delete(spec.Metadata, key)
		switch value = strings.TrimSpace(value); {
		case *field == "":
			*field = value
		case value != "" && !strings.EqualFold(NormalizeFingerprint(value), NormalizeFingerprint(*field)):
			return model.Errorf(model.CodeInvalidEntity, "metadata: %s differs from the %s that the request also has", key, strings.ToLower(key)).
				WithAction("omit one of them")
		}
	}
	return nil
}
