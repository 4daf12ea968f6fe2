package hosts

import (
	"cmp"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// newHost validates and completes a spec, and returns the host that it describes.
func (s *Service) newHost(spec *model.HostCreateSpec) (*model.Host, error) {
	driver, err := s.completeTarget(spec)
	if err != nil {
		return nil, err
	}
	if spec.Metadata, err = withRestrictions(driver, nil, spec.Metadata); err != nil {
		return nil, err
	}
	if err := checkSpelling(driver.Settings, spec.Metadata); err != nil {
		return nil, err
	}
	if err := cmp.Or(model.ValidateCPUOvercommit(spec.CPUOvercommit), model.ValidateHostLabels("labels", spec.Labels)); err != nil {
		return nil, err
	}
	if spec.Name != "" {
		if err := CheckName(spec.Name); err != nil {
			return nil, err
		}
	}
	for i, t := range spec.UsageTags {
		if !slices.Contains([]string{model.UsageCloud, model.UsageMgmt, model.UsageImage}, t) {
			return nil, model.Errorf(model.CodeInvalidEntity, "usageTags[%d] must be CLOUD, MGMT or IMAGE (was %q)", i, model.Clip(t))
		}
	}
	return &model.Host{
		Meta: s.NewMeta("host", spec.Name), Address: spec.Address, Driver: spec.Driver, Username: spec.Username,
		AvailabilityZone: spec.AvailabilityZone, UsageTags: spec.UsageTags, Metadata: spec.Metadata, TenantID: spec.TenantID,
		Fingerprint: NormalizeFingerprint(spec.Fingerprint), State: model.HostCreating, Scope: scopeOf(driver.Settings, spec.Metadata),
		CPUOvercommit: spec.CPUOvercommit, Labels: spec.Labels,
	}, nil
}

// NormalizeFingerprint converts a hexadecimal fingerprint to lower case without colons. It leaves
// other notations, such as OpenSSH's, to the driver.
func NormalizeFingerprint(s string) string {
	if sum, err := hex.DecodeString(strings.ReplaceAll(s, ":", "")); err == nil && len(sum) > 0 {
		return hex.EncodeToString(sum)
	}
	return s
}

// CheckName is like model.ValidateName, but allows the dots of a DNS name.
func CheckName(name string) error {
	hasEmptyLabel := slices.Contains(strings.Split(name, "."), "")
	if hasEmptyLabel || model.ValidateName("name", strings.ReplaceAll(name, ".", "-")) != nil {
		return model.Errorf(model.CodeInvalidEntity,
			"name must be 1 to %d characters, start with a letter and contain only letters, digits, hyphens and single dots between them (was %q)",
			model.NameLimit, model.Clip(name))
	}
	return nil
}

// scopeOf returns the settings that distinguish a host from others with the same address.
func scopeOf(settings []model.HostSetting, metadata map[string]string) string {
	var pairs []string
	for _, s := range settings {
		if value := metadata[s.Key]; s.Identifies && value != "" {
			pairs = append(pairs, s.Key+"="+value)
		}
	}
	slices.Sort(pairs)
	return strings.Join(pairs, ",")
}

// checkUnique refuses a host that is already registered, even under another address.
func checkUnique(r store.Reader, h *model.Host) error {
	var same []*model.Host
	if other, err := store.Hosts.Find(r, "address", store.HostAddress(h)); err == nil {
		same = append(same, other)
	} else if !errors.Is(err, store.ErrNotFound) {
		return err
	}
	if h.Facts.Identity != "" {
		others, _, err := store.Hosts.List(r, store.Query{Index: "identity", Value: h.Facts.Identity})
		if err != nil {
			return err
		}
		same = append(same, others...)
	}
	for _, other := range same {
		if other.ID != h.ID {
			return model.Errorf(model.CodeDuplicateHost, "the host at %s is already registered as %s", h.Address, other.Title()).
				With("address", h.Address).With("id", other.ID).WithAction("change it with 'pleiad host update HOST', or delete it first")
		}
	}
	return nil
}

// checkTenant verifies that the tenant exists to which a host is dedicated, if any.
func checkTenant(r store.Reader, id string) (err error) {
	if id != "" {
		_, err = store.Lookup(r, store.Tenants, id, model.CodeTenantNotFound)
	}
	return err
}

// isolationKey is a setting that is valid for every driver.
const isolationKey = "isolation"

// checkIsolation refuses a host whose driver ignored the isolation that the operator asked for.
func checkIsolation(h *model.Host) error {
	if want := model.Isolation(h.Metadata[isolationKey]); want != "" && want != h.Facts.Isolation {
		return model.Errorf(model.CodeUnsupported, "host %s does not support isolation %q", h.Title(), model.Clip(string(want))).
			WithAction("omit --isolation")
	}
	return nil
}

// unknownKeys returns the keys of metadata that are not settings, sorted.
func unknownKeys(settings []model.HostSetting, metadata map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(metadata)), func(key string) bool {
		return metadata[key] == "" || key == isolationKey ||
			slices.ContainsFunc(settings, func(s model.HostSetting) bool { return s.Key == key })
	})
}

// checkSpelling refuses a key that looks like a mistyped setting, because the driver would
// silently use its default. Other unknown keys are the operator's own labels.
func checkSpelling(settings []model.HostSetting, metadata map[string]string) error {
	for _, key := range slices.DeleteFunc(unknownKeys(settings, metadata), isPhotonKey) {
		for _, s := range settings {
			if withinEdits(strings.ToLower(key), s.Key, min(len(s.Key)/3, 2)) {
				return model.Errorf(model.CodeInvalidEntity, "metadata: the driver has no setting %q; did you mean %q?", key, s.Key).
					WithAction("use one of: %s", keysOf(settings))
			}
		}
	}
	return nil
}

// withinEdits reports whether at most n insertions, deletions and substitutions turn a into b.
func withinEdits(a, b string, n int) bool {
	switch {
	case a == "" || b == "":
		return len(a)+len(b) <= n
	case a[0] == b[0]:
		return withinEdits(a[1:], b[1:], n)
	}
	return n > 0 && (withinEdits(a[1:], b, n-1) || withinEdits(a, b[1:], n-1) || withinEdits(a[1:], b[1:], n-1))
}

func keysOf(settings []model.HostSetting) string {
	keys := make([]string, len(settings))
	for i, s := range settings {
		keys[i] = s.Key
	}
	return strings.Join(keys, ", ")
}
