package quota

import (
	"maps"
	"math/bits"

	"github.com/pleiad/pleiad/internal/model"
)

// Zero returns a set with the same keys and units and all amounts zero, which is the
// initial usage of limits.
func (s Set) Zero() Set {
	z := make(Set, len(s))
	for k, a := range s {
		z[k] = Amount{0, a.unit}
	}
	return z
}

// Add returns the sum of both sets. Common keys keep the unit of s. An InvalidEntity error
// names a key with incompatible units, or a sum above MaxBytes or MaxCount.
func (s Set) Add(o Set) (Set, error) {
	sum := maps.Clone(s)
	if sum == nil {
		sum = Set{}
	}
	for _, k := range o.Keys() {
		a, err := plus(k, sum[k], o[k])
		if err != nil {
			return nil, err
		}
		sum[k] = a
	}
	return sum, nil
}

// plus adds two amounts of one key. Neither exceeds its maximum, so n cannot overflow.
func plus(key string, a, b Amount) (Amount, error) {
	if !a.sameSort(b) {
		return Amount{}, mismatch(key, a, b)
	}
	if a.unit == "" {
		a.unit = b.unit
	}
	a.n += b.n
	if limit := maxOf(a.unit); a.n > limit {
		return Amount{}, model.Errorf(model.CodeInvalidEntity, "%s must be at most %s in total (was %s)",
			key, Amount{limit, a.unit}.Text(), a.Text())
	}
	return a, nil
}

func mismatch(key string, a, b Amount) *model.Error {
	return model.Errorf(model.CodeInvalidEntity, "%s has the units %s and %s, which cannot be combined",
		key, a.unit, b.unit)
}

// Sub returns s minus o. An InvalidEntity error names a key that would become negative, or
// has incompatible units.
func (s Set) Sub(o Set) (Set, error) {
	rest := maps.Clone(s)
	if rest == nil {
		rest = Set{}
	}
	for _, k := range o.Keys() {
		a, b := rest[k], o[k]
		if !a.sameSort(b) {
			return nil, mismatch(k, a, b)
		}
		if a.n < b.n {
			return nil, model.Errorf(model.CodeInvalidEntity, "%s cannot be reduced by %s: it is only %s", k, b.Text(), a.Text())
		}
		if a.unit == "" {
			a.unit = b.unit
		}
		a.n -= b.n
		rest[k] = a
	}
	return rest, nil
}

// Over returns the amounts by which s exceeds o.
func (s Set) Over(o Set) Set {
	excess := Set{}
	for k, a := range s {
		if a.n -= o[k].n; a.n > 0 {
			excess[k] = a
		}
	}
	return excess
}

// Percent returns a percentage of each amount, rounded down, so that parts never add up to
// more than the whole. percent is 0 to 100.
func (s Set) Percent(percent Amount) Set {
	const whole = 100 * thousand
	out := make(Set, len(s))
	for k, a := range s {
		high, low := bits.Mul64(uint64(a.n), uint64(percent.n))
		n, _ := bits.Div64(high, low, whole)
		out[k] = Amount{int64(n), a.unit}
	}
	return out
}
