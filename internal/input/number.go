package input

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

// Units of sizes. GB and GiB are the same, as in Photon, vSphere and Windows.
const (
	KB int64 = 1 << (10 * (iota + 1))
	MB
	GB
	TB
	PB
)

var (
	groupedNumber = regexp.MustCompile(`^[-+]?\d+(,\d+)+(\.\d+)?$`)
	leadingZeros  = regexp.MustCompile(`^([-+]?)0[0_]*(\d)`)
	sizePattern   = regexp.MustCompile(`^([-+]?[\d.,]+(?:[eE][-+]?\d{1,2})?)[\s\pZ]*(\pL*)$`)
	sizeUnit      = regexp.MustCompile(`^(?:([kmgtp])i?b?|b|bytes?)$`)
)

// Number reads a finite number. It refuses a comma, which is a decimal point in some countries and
// separates thousands in others.
func Number(text string) (float64, error) {
	text = strings.TrimSpace(text)
	if groupedNumber.MatchString(text) {
		return 0, fmt.Errorf("%s has a comma, which is ambiguous; write fractions as 1.5 and thousands as 1500", quote(text))
	}
	n, err := strconv.ParseFloat(text, 64)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return 0, tooLarge(text)
	case err != nil || math.IsInf(n, 0) || math.IsNaN(n):
		return 0, fmt.Errorf("%s is not a number", quote(text))
	}
	return n, nil
}

// Count reads a whole number. Leading zeros do not make it octal, and 2.0 is 2.
func Count(text string) (int64, error) {
	text = strings.TrimSpace(text)
	if n, err := strconv.ParseInt(leadingZeros.ReplaceAllString(text, "$1$2"), 0, 64); err == nil {
		return n, nil
	}
	n, err := Number(text)
	switch {
	case err != nil:
		return 0, err
	case math.Abs(n) >= 1<<53: // a float64 no longer has every whole number
		return 0, tooLarge(text)
	case n != math.Trunc(n):
		return 0, fmt.Errorf("%s is not a whole number", quote(text))
	}
	return int64(n), nil
}

// Size reads a size such as 8GB, 8Gi, "8 G" or "1.5 TB", and returns it in bytes, rounded down.
// A number without a unit is in the given unit. If that is 0, the text must have one.
func Size(text string, unit int64) (int64, error) {
	text = strings.TrimSpace(text)
	found := sizePattern.FindStringSubmatch(text)
	if found == nil {
		return 0, fmt.Errorf("%s is not a size such as 512MB or 8GB", quote(text))
	}
	if _, err := Number(found[1]); err != nil {
		return 0, err
	}
	if found[2] != "" {
		if unit = Unit(found[2]); unit == 0 {
			return 0, fmt.Errorf("%s has an unknown unit; use B, KB, MB, GB or TB", quote(text))
		}
	}
	exact, ok := new(big.Rat).SetString(found[1])
	switch {
	case unit == 0:
		return 0, fmt.Errorf("%s has no unit; add one, such as GB", quote(text))
	case !ok || exact.Sign() < 0:
		return 0, fmt.Errorf("%s is negative", quote(text))
	}
	size := new(big.Int).Mul(exact.Num(), big.NewInt(unit))
	if size.Quo(size, exact.Denom()); !size.IsInt64() {
		return 0, tooLarge(text)
	}
	return size.Int64(), nil
}

// Gigabytes reads a size that is a whole number of GB, which is also the unit of a plain number.
func Gigabytes(text string) (int64, error) {
	if n, err := Count(text); err == nil {
		return n, nil
	}
	size, err := Size(text, GB)
	if err == nil && size%GB != 0 {
		return 0, fmt.Errorf("%s is not a whole number of GB; use %dGB", quote(text), size/GB+1)
	}
	return size / GB, err
}

// SizeSpellings returns the exact ways in which other programs write a size, with the largest unit first.
// It returns nil unless the text is a size with a unit.
func SizeSpellings(text string) (spellings []string) {
	size, err := Size(text, 0)
	if err != nil {
		return nil
	}
	for _, prefix := range []string{"T", "G", "M", "K"} {
		if size%Unit(prefix) != 0 {
			continue
		}
		for _, suffix := range []string{"iB", "i", "B", ""} {
			spelling := fmt.Sprint(size/Unit(prefix), prefix, suffix)
			spellings = append(spellings, spelling, strings.ToLower(spelling))
		}
	}
	return spellings
}

// Unit returns the bytes in a unit of size such as GB, GiB, Gi or G, in any case. It returns 0 for
// other words.
func Unit(name string) int64 {
	switch found := sizeUnit.FindStringSubmatch(strings.ToLower(name)); {
	case found == nil:
		return 0
	case found[1] == "":
		return 1
	default:
		return KB << (10 * strings.Index("kmgtp", found[1]))
	}
}

func tooLarge(text string) error { return fmt.Errorf("%s is too large", quote(text)) }

// quote shortens a value for an error message.
func quote(text string) string {
	if short := fmt.Sprintf("%.80s", text); short != text {
		text = short + "…"
	}
	return strconv.Quote(text)
}
