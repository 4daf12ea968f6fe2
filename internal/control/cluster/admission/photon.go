package admission

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// countProperties sets the numbers of masters and etcd nodes that Photon's clients ask for in
// extended properties.
func countProperties(k model.ClusterKind, spec *model.ClusterCreateSpec) error {
	masters, err := propertyCount(spec.ExtendedProperties, "number_of_masters")
	if err != nil {
		return err
	}
	etcds, err := propertyCount(spec.ExtendedProperties, "number_of_etcds")
	if err != nil {
		return err
	}
	given := spec.ControlPlaneCount
	if n, ok := spec.RoleCounts[k.RoleIn(model.GroupControlPlane).Name]; ok {
		given = &n
	}
	hasSecond := spec.ExtendedProperties[model.PropertySecondMaster] != ""
	switch {
	case masters != 0 && given != nil && *given != masters, etcds != 0 && spec.EtcdCount != 0 && spec.EtcdCount != etcds:
		return model.Errorf(model.CodeInvalidEntity, "extendedProperties: number_of_masters or number_of_etcds contradicts controlPlaneCount or etcdCount").
			WithAction("omit one of them")
	case masters != 0:
		given = &masters
	case given == nil && hasSecond:
		given = new(2)
	}
	if hasSecond && *given < 2 {
		return model.Errorf(model.CodeInvalidEntity, "extendedProperties.master_ip2 asks for a second master, but the control plane has 1 node").
			WithAction("omit one of them")
	}
	if masters != 0 || hasSecond && spec.ControlPlaneCount == nil {
		spec.ControlPlaneCount = given
	}
	// Two members of etcd fail more often than one, so two masters need Photon's separate etcd nodes.
	if needsEtcd := hasSecond && *given == 2 && k.Etcd() != nil && spec.EtcdClusterID == ""; needsEtcd && etcds == 0 {
		isOther := func(name string) bool { return !strings.HasPrefix(name, "etcd_") }
		etcds = max(1, len(slices.DeleteFunc(model.StaticAddresses(spec.ExtendedProperties), isOther)))
	}
	if _, ok := spec.RoleCounts[model.ServiceGroup]; !ok && spec.EtcdCount == 0 {
		spec.EtcdCount = etcds
	}
	return nil
}

// propertyCount returns the number in an extended property, or 0 if it is missing.
func propertyCount(properties map[string]string, name string) (int, error) {
	if properties[name] == "" {
		return 0, nil
	}
	n, err := input.Count(properties[name])
	if err != nil || n < 0 || n > maxAddressProperties {
		return 0, model.Errorf(model.CodeInvalidEntity, "extendedProperties.%s must be a number up to %d (was %q)", name, maxAddressProperties, model.Clip(properties[name]))
	}
	return int(n), nil
}

// PropertyWarnings describes the extended properties that do not apply to a request's cluster.
func PropertyWarnings(r *Request) (warnings []model.Error) {
	for _, text := range r.cluster.PropertyWarnings(r.subnet) {
		warnings = append(warnings, *model.Errorf(model.CodeUnsupported, "%s", text))
	}
	return warnings
}
