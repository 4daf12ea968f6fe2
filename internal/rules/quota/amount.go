package quota

import (
	"math"
	"strconv"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	// MaxBytes is the largest number of bytes, 8,388,608 GB.
	MaxBytes int64 = 1 << 53
	// MaxCount is the largest COUNT.
	MaxCount int64 = 1e12
	// thousand is the number of parts of a COUNT. A flavor may cost 0.001 COUNT, and
	// model.Capacity also counts thousandths of a CPU.
	thousand = 1000
)

// Amount is an exact number of bytes or of thousandths of a COUNT, with the unit to show it
// in. The zero Amount has no unit and is compatible with any.
type Amount struct {
	n    int64
	unit model.Unit
}

// byteUnits are sorted from the largest to the smallest.
var byteUnits = []struct {
	unit model.Unit
	size int64
}{{model.UnitGB, 1 << 30}, {model.UnitMB, 1 << 20}, {model.UnitKB, 1 << 10}, {model.UnitB, 1}}

// sizeOf returns the size of a unit in bytes or thousandths, or 0 if the unit is unknown.
func sizeOf(unit model.Unit) int64 {
	if unit == model.UnitCount {
		return thousand
	}
	for _, u := range byteUnits {
		if u.unit == unit {
			return u.size
		}
	}
	return 0
}

// isBytes reports whether the unit measures bytes.
func isBytes(unit model.Unit) bool { return unit != model.UnitCount && sizeOf(unit) != 0 }

// maxOf returns the maximum for the unit, in bytes or thousandths.
func maxOf(unit model.Unit) int64 {
	if unit == model.UnitCount {
		return MaxCount * thousand
	}
	return MaxBytes
}

// Bytes returns an amount of n bytes that is shown in unit. It does not check its
// arguments: n must be 0 to MaxBytes, and unit a unit of bytes.
func Bytes(n int64, unit model.Unit) Amount { return Amount{n, unit} }

// Count returns an amount of n COUNT. n must be 0 to MaxCount.
func Count(n int64) Amount { return Amount{n * thousand, model.UnitCount} }

// Of converts a value to an Amount, rounded to the nearest byte or thousandth. If it
// refuses the value, refusal is the rest of a sentence that starts with the field's name.
func Of(value float64, unit model.Unit) (a Amount, refusal string) {
	size := sizeOf(unit)
	switch {
	case size == 0:
		return Amount{}, "must have a unit of GB, MB, KB, B or COUNT (was " + strconv.Quote(model.Clip(string(unit))) + ")"
	case math.IsNaN(value) || math.IsInf(value, 0):
		return Amount{}, "must be a finite number"
	case value < 0:
		return Amount{}, "must be 0 or more (was " + text(value, unit) + ")"
	}
	n := math.Round(value * float64(size))
	if limit := maxOf(unit); n > float64(limit) {
		return Amount{}, "must be at most " + Amount{limit, unit}.Text() + " (was " + text(value, unit) + ")"
	}
	if n == 0 && value > 0 {
		return Amount{}, "must be 0 or at least " + Amount{1, smallest(unit)}.Text() + " (was " + text(value, unit) + ")"
	}
	return Amount{int64(n), unit}, ""
}

func smallest(unit model.Unit) model.Unit {
	if isBytes(unit) {
		return model.UnitB
	}
	return unit
}

// IsZero reports whether the amount is zero.
func (a Amount) IsZero() bool { return a.n == 0 }

// Value returns the amount in its unit, with as few decimals as Of needs to restore it: 0.1
// GB stays 0.1 GB.
func (a Amount) Value() float64 {
	size := sizeOf(a.unit)
	if size == 0 {
		return 0
	}
	if a.n%size == 0 {
		return float64(a.n / size)
	}
	exact := float64(a.n) / float64(size)
	for digits := 1; digits <= 10; digits++ {
		v, err := strconv.ParseFloat(strconv.FormatFloat(exact, 'f', digits, 64), 64)
		if err == nil && int64(math.Round(v*float64(size))) == a.n {
			return v
		}
	}
	return exact
}

// String returns the amount in its unit, e.g. "2.5 GB" or "3 COUNT", as ParseTriples reads
// it.
func (a Amount) String() string {
	if a.unit == "" {
		return "0"
	}
	return number(a.Value()) + " " + string(a.unit)
}

// Text returns the amount for messages. Counts have no unit. Bytes are shown in the largest
// unit that needs at most two decimals: 4095 MB rather than 3.9990234375 GB.
func (a Amount) Text() string {
	if a.unit == model.UnitCount {
		return number(a.Value())
	}
	return a.readable().String()
}

// readable returns the same amount in the unit that Text shows.
func (a Amount) readable() Amount {
	if a.n == 0 || !isBytes(a.unit) {
		return a
	}
	for _, u := range byteUnits {
		// Two decimals are exact only for multiples of a quarter of the unit.
		if a.n >= u.size && a.n%max(u.size/4, 1) == 0 {
			return Amount{a.n, u.unit}
		}
	}
	return Amount{a.n, model.UnitB}
}

// in returns the amount shown in unit, or unchanged if the units are incompatible.
func (a Amount) in(unit model.Unit) Amount {
	if unit != "" && a.sameSort(Amount{unit: unit}) {
		a.unit = unit
	}
	return a
}

// sameSort reports whether the units are compatible: both bytes, or both COUNT.
func (a Amount) sameSort(b Amount) bool {
	return a.unit == "" || b.unit == "" || isBytes(a.unit) == isBytes(b.unit)
}

func number(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// text returns a value that a user sent, which may be out of range, with its unit.
func text(value float64, unit model.Unit) string {
	s := strconv.FormatFloat(value, 'g', -1, 64)
	if unit == model.UnitCount {
		return s
	}
	return s + " " + string(unit)
}
