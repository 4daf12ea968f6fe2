package admission

import (
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

// PoolSettings returns the settings of a pool after some changes. An empty value removes one. The kind
// has yet to validate the values.
func PoolSettings(k model.ClusterKind, present, changes map[string]string) (map[string]string, error) {
	changes, err := k.RespellSettings(changes)
	if err != nil || len(changes) == 0 {
		return present, err
	}
	values := map[string]string{}
	maps.Copy(values, present)
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		if !slices.Contains(k.PoolSettings, name) {
			return nil, notOfPools(k, name)
		}
		if values[name] = addon.Normalize(*k.Setting(name), changes[name]); values[name] == "" {
			delete(values, name)
		}
	}
	return values, nil
}

func notOfPools(k model.ClusterKind, name string) error {
	err := model.Errorf(model.CodeInvalidEntity, "pools of type %s have no setting %q", k.Type, model.Clip(name))
	switch meant, found := input.Closest(name, k.PoolSettings); {
	case k.Setting(name) != nil:
		return err.WithAction("set it for the whole cluster with 'pleiad cluster update CLUSTER --set %s=VALUE'", name)
	case found:
		return err.WithAction("did you mean %s?", meant)
	case len(k.PoolSettings) > 0:
		return err.WithAction("choose among %s", strings.Join(k.PoolSettings, ", "))
	}
	return err.WithAction("omit it")
}
