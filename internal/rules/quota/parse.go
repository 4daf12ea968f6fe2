package quota

import (
	"fmt"
	"regexp"
	"sort"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// KeyLimit is the maximum length of a key, in characters.
const KeyLimit = 127

var keyPattern = regexp.MustCompile(`^[a-zA-Z][a-zA-Z0-9._-]*$`)

// Set holds amounts by key: limits, usage or a cost. A missing key means no limit, or no
// cost.
type Set map[string]Amount

// Parse validates lines and returns them as a Set. Errors are InvalidEntity and start with
// field, e.g. "limits", and the index of the line.
func Parse(field string, lines []model.QuotaLineItem) (Set, error) {
	s := make(Set, len(lines))
	for i, l := range lines {
		where := fmt.Sprintf("%s[%d]", field, i)
		if len(l.Key) == 0 || len(l.Key) > KeyLimit || !keyPattern.MatchString(l.Key) {
			return nil, model.Errorf(model.CodeInvalidEntity,
				"%s.key must be 1 to %d characters, start with a letter and contain only letters, digits, dots, hyphens and underscores (was %s)",
				where, KeyLimit, strconv.Quote(model.Clip(l.Key)))
		}
		a, refusal := Of(l.Value, l.Unit)
		if refusal != "" {
			return nil, model.Errorf(model.CodeInvalidEntity, "%s (%s) %s", where, l.Key, refusal)
		}
		if bytes, known := sortOf(l.Key); known && bytes != isBytes(l.Unit) {
			want := "COUNT"
			if bytes {
				want = "GB, MB, KB or B"
			}
			return nil, model.Errorf(model.CodeInvalidEntity, "%s (%s) must have a unit of %s (was %s)", where, l.Key, want, l.Unit)
		}
		if _, twice := s[l.Key]; twice {
			return nil, model.Errorf(model.CodeInvalidEntity, "%s (%s) repeats a key", where, l.Key)
		}
		s[l.Key] = a
	}
	return s, nil
}

// sortOf reports whether a key that Pleiad charges is measured in bytes or in COUNT. A
// limit of the other sort would never apply, so Parse refuses it. Parse also reads stored lines, so
// this list must not grow; Accept checks the other keys.
func sortOf(key string) (bytes, known bool) {
	switch key {
	case KeyMemory, model.FlavorEphemeralDisk + capacitySuffix, model.FlavorPersistentDisk + capacitySuffix:
		return true, true
	case KeyCPU, KeyPercent, model.FlavorVM, model.FlavorEphemeralDisk, model.FlavorPersistentDisk:
		return false, true
	}
	for _, kind := range []string{model.FlavorVM, model.FlavorEphemeralDisk, model.FlavorPersistentDisk} {
		if strings.HasPrefix(key, kind+flavorInfix) {
			return false, true
		}
	}
	return false, false
}

// Keys returns the keys, sorted.
func (s Set) Keys() []string {
	keys := make([]string, 0, len(s))
	for k := range s {
		keys = append(keys, k)
	}
	sort.Strings(keys)
	return keys
}

// Lines returns the set as lines sorted by key. The result is never nil, so that JSON shows
// it as [].
func (s Set) Lines() []model.QuotaLineItem {
	lines := make([]model.QuotaLineItem, 0, len(s))
	for _, k := range s.Keys() {
		lines = append(lines, model.QuotaLineItem{Key: k, Value: s[k].Value(), Unit: s[k].unit})
	}
	return lines
}

// String returns the set in the notation of ParseTriples.
func (s Set) String() string {
	parts := make([]string, 0, len(s))
	for _, k := range s.Keys() {
		parts = append(parts, k+" "+s[k].String())
	}
	return strings.Join(parts, ", ")
}
