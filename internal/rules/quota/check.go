package quota

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// MaxLines is the largest number of limits in a quota.
const MaxLines = 100

// Accept returns the lines of a request with their keys and units in the known spelling. It refuses a
// near miss of a built-in key, and a unit that does not fit its key. Errors start with field.
//
// Parse refuses neither, because earlier releases stored such lines. For the same reason, a line that
// is in stored passes as it is, and so does a project's line for a key of its ticket.
func (c Charges) Accept(field string, lines, stored, ticket []model.QuotaLineItem) ([]model.QuotaLineItem, error) {
	return c.accept(field, lines, stored, ticket, true)
}

// Tolerate is like Accept, but lets near misses and unfit units pass. LimitWarnings and CostWarnings name them.
func (c Charges) Tolerate(field string, lines, stored, ticket []model.QuotaLineItem) ([]model.QuotaLineItem, error) {
	return c.accept(field, lines, stored, ticket, false)
}

func (c Charges) accept(field string, lines, stored, ticket []model.QuotaLineItem, strict bool) ([]model.QuotaLineItem, error) {
	if len(lines) > max(MaxLines, len(stored), len(ticket)) {
		return nil, model.Errorf(model.CodeInvalidEntity, "%s must have at most %d keys (was %d)", field, MaxLines, len(lines)).
			WithAction("remove those that are not needed")
	}
	accepted := slices.Clone(lines)
	for i, l := range lines {
		l = inStoredUnit(l)
		l.Key = withDeviceKey(l.Key)
		required := func(t model.QuotaLineItem) bool { return t.Key == l.Key && isBytes(t.Unit) == isBytes(l.Unit) }
		if accepted[i] = l; slices.Contains(stored, l) || slices.ContainsFunc(ticket, required) {
			continue
		}
		key, unit, known := c.meaning(l.Key)
		if meant, missed := missIn(lines, l.Key); strict && missed && !known {
			return nil, model.Errorf(model.CodeInvalidEntity, "%s is not a known key; did you mean %q?", lineName(field, i, l.Key), model.Clip(meant)).
				WithAction("correct it; a key of your own needs another name, or a line for %s beside it", model.Clip(meant))
		}
		if strict && wrongUnit(l, unit) {
			return nil, model.Errorf(model.CodeInvalidEntity, "%s must have a unit of %s (was %s)", lineName(field, i, key), unitsLike(unit), l.Unit)
		}
		accepted[i].Key = key
	}
	if _, err := Parse(field, accepted); err != nil {
		return nil, err
	}
	return accepted, nil
}

// missIn is like nearMiss, but takes a key as intended if the lines also have the one that it resembles.
func missIn(lines []model.QuotaLineItem, key string) (meant string, found bool) {
	meant, found = nearMiss(key)
	return meant, found && !slices.ContainsFunc(lines, func(l model.QuotaLineItem) bool { return strings.EqualFold(l.Key, meant) })
}

// wrongUnit reports whether a line has a count in place of a size, or the reverse.
func wrongUnit(l model.QuotaLineItem, typical model.Unit) bool {
	return typical != "" && sizeOf(l.Unit) != 0 && isBytes(l.Unit) != isBytes(typical)
}

func unitsLike(typical model.Unit) string {
	if isBytes(typical) {
		return "GB, MB, KB or B"
	}
	return string(model.UnitCount)
}

// LimitWarnings returns a warning for each limit that does not do what its author must have meant.
func (c Charges) LimitWarnings(limits []model.QuotaLineItem) (warnings []model.Error) {
	for _, l := range limits {
		if w := c.limitWarning(l); w != nil {
			warnings = append(warnings, *w)
		}
	}
	return warnings
}

func (c Charges) limitWarning(l model.QuotaLineItem) *model.Error {
	key, unit, known := c.meaning(l.Key)
	_, fixed := builtIn[l.Key]
	_, charged := c[l.Key]
	unused := model.Errorf(model.CodeUnusedQuotaKey, "the limit %s has no effect, because nothing charges this key", l.Key).With("key", l.Key)
	switch {
	case l.Key == KeyPercent:
		return unused.WithAction("remove it; it is only for creating and changing projects")
	case key == l.Key && wrongUnit(l, unit):
		return model.Errorf(model.CodeInvalidEntity, "the limit %s is in %s, so every request that needs it fails", l.Key, l.Unit).
			With("key", l.Key).WithAction("set it again with a unit of %s", unitsLike(unit))
	case fixed || charged:
		return nil
	case key != l.Key:
		return unused.WithAction("replace it with %s", key)
	}
	if meant, found := nearMiss(l.Key); found && !known {
		return unused.WithAction("replace it with %s", meant)
	}
	if similar, found := input.Closest(l.Key, c.keys()); found {
		return unused.WithAction("replace it with %s, or create a flavor that charges it", similar)
	}
	return unused.WithAction("remove it, or create a flavor that charges it")
}

// CostWarnings returns a warning for each line of a flavor's cost that Accept would correct or refuse.
func CostWarnings(cost []model.QuotaLineItem) (warnings []model.Error) {
	for _, l := range cost {
		meant, unit, found := builtInKey(l.Key)
		if !found {
			meant, found = missIn(cost, l.Key)
		}
		switch {
		case found && meant != l.Key:
			warnings = append(warnings, *model.Errorf(model.CodeUnusedQuotaKey, "the cost %s does not count against limits on %s", l.Key, meant).
				WithAction("replace the flavor with one that has that key"))
		case wrongUnit(l, unit):
			warnings = append(warnings, *model.Errorf(model.CodeInvalidEntity, "the cost %s is in %s, so requests with this flavor can fail", l.Key, l.Unit).
				WithAction("replace the flavor with one that has a unit of %s", unitsLike(unit)))
		}
	}
	return warnings
}

// Plain reports whether all limits have built-in keys in the right units, and so need no warning
// whatever flavors exist.
func Plain(limits []model.QuotaLineItem) bool {
	return !slices.ContainsFunc(limits, func(l model.QuotaLineItem) bool {
		unit, fixed := builtIn[l.Key]
		return !fixed || l.Key == KeyPercent || wrongUnit(l, unit)
	})
}

// OtherSort returns the amounts of s that are counts where limits has sizes, or the reverse.
func (s Set) OtherSort(limits Set) Set {
	other := Set{}
	for key, a := range s {
		if !a.sameSort(limits[key]) {
			other[key] = a
		}
	}
	return other
}

// lineName names a line in an error.
func lineName(field string, i int, key string) string {
	return fmt.Sprintf("%s[%d] (%s)", field, i, model.Clip(key))
}
