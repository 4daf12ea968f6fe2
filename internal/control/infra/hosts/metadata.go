package hosts

import (
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// restrictions are the keys with which Photon restricts a host to some datastores and networks.
var restrictions = []string{model.AllowedDatastores, model.AllowedNetworks}

// Limits of a host's metadata, which updates must not exceed step by step.
const maxMetadataKeys, maxMetadataBytes = 100, 64 << 10

// isPhotonKey reports whether a key is in upper case, like all of Photon's and no setting.
func isPhotonKey(key string) bool { return key == strings.ToUpper(key) }

// withRestrictions returns changes of metadata in which Photon's restrictions are replaced with the
// driver's settings. stored is the metadata of a registered host, or nil.
func withRestrictions(driver hypervisor.Description, stored, changes map[string]string) (map[string]string, error) {
	settings := map[string]string{model.AllowedDatastores: driver.DatastoresSetting, model.AllowedNetworks: driver.NetworksSetting}
	out := maps.Clone(changes)
	for _, key := range slices.Sorted(maps.Keys(changes)) {
		meant, found := input.Closest(key, restrictions)
		if !found {
			continue
		}
		names := strings.Join(input.List(strings.ReplaceAll(changes[key], ";", ",")), ";")
		_, misspelled := input.Keyword(key, restrictions...)
		switch setting := settings[meant]; {
		case names == "" && (stored == nil || stored[key] != ""):
			continue // it restricts nothing, or removes what an earlier release has stored
		case misspelled != nil:
			return nil, model.Errorf(model.CodeInvalidEntity, "metadata: the driver has no setting %q; did you mean %q?", model.Clip(key), meant)
		case setting == "":
			return nil, model.Errorf(model.CodeInvalidEntity, "metadata: %s is not supported, because this driver uses all datastores and networks of a host", key).
				WithAction("omit it; subnets choose the networks of VMs")
		case out[setting] != "" && out[setting] != names:
			return nil, model.Errorf(model.CodeInvalidEntity, "metadata: %s and %s are the same setting, but their values differ", key, setting).
				WithAction("omit one of them")
		default:
			out[setting] = names
		}
		delete(out, key)
		for old := range stored { // the setting replaces what an earlier release has stored
			if same, _ := input.Closest(old, restrictions); same == meant {
				out[old] = ""
			}
		}
	}
	return out, nil
}

// withoutRestrictions returns a copy of metadata without Photon's restrictions.
func withoutRestrictions(metadata map[string]string) map[string]string {
	out := maps.Clone(metadata)
	maps.DeleteFunc(out, func(key, _ string) bool {
		_, err := input.Keyword(key, restrictions...)
		return err == nil
	})
	return out
}

// ignoredMetadata returns a warning if metadata has keys that are only labels.
func ignoredMetadata(settings []model.HostSetting, metadata map[string]string) []model.Error {
	unknown := unknownKeys(settings, metadata)
	if len(unknown) == 0 || len(settings) == 0 {
		return nil
	}
	return []model.Error{*model.Errorf(model.CodeUnsupported, "the driver ignores %s", strings.Join(unknown, ", ")).
		WithAction("if that is a mistake, use one of: %s", keysOf(settings))}
}

// checkGrowth refuses metadata that has grown beyond the limits. A host that already exceeds them can shrink.
func checkGrowth(before, after map[string]string) error {
	size := func(metadata map[string]string) (bytes int) {
		for key, value := range metadata {
			bytes += len(key) + len(value)
		}
		return bytes
	}
	if len(after) > max(maxMetadataKeys, len(before)) || size(after) > max(maxMetadataBytes, size(before)) {
		return model.Errorf(model.CodeInvalidEntity, "metadata must have at most %d keys and %d bytes (would have %d and %d)",
			maxMetadataKeys, maxMetadataBytes, len(after), size(after)).WithAction("remove keys by giving them an empty value")
	}
	return nil
}
