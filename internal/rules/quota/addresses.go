package quota

import (
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// LeastShare is the number of addresses that any percentage allows, so that a cluster with its
	// add-ons fits into a small subnet.
	LeastShare = 16
	// maxAddresses is the size of the largest private IPv4 network.
	maxAddresses = 1 << 24
)

// AddressLimit limits the addresses that a tenant holds in each shared subnet. The zero value is no limit.
type AddressLimit struct {
	limited, percent bool
	n                int
}

// ParseAddressLimit reads a limit such as "25%", "20" or "none". Errors start with field.
func ParseAddressLimit(field, text string) (AddressLimit, error) {
	if _, err := input.Keyword(text, model.NoAddressLimit, "unlimited"); err == nil {
		return AddressLimit{}, nil
	}
	digits, percent := strings.CutSuffix(strings.TrimSpace(text), "%")
	n, err := input.Count(digits)
	switch {
	case err != nil:
		return AddressLimit{}, model.Errorf(model.CodeInvalidEntity, "%s: %v", field, err).
			WithAction("write a percentage such as 25%%, a number of addresses, or %s", model.NoAddressLimit)
	case percent && (n < 1 || n > 100):
		return AddressLimit{}, model.Errorf(model.CodeInvalidEntity, "%s must be 1%% to 100%% (was %d%%)", field, n).
			WithAction("choose one of these, a number of addresses, or %s", model.NoAddressLimit)
	case n < 0 || n > maxAddresses:
		return AddressLimit{}, model.Errorf(model.CodeInvalidEntity, "%s must be 0 to %d addresses (was %d)", field, maxAddresses, n).
			WithAction("write %s to remove the limit", model.NoAddressLimit)
	}
	return AddressLimit{limited: true, percent: percent, n: int(n)}, nil
}

// Of returns how many addresses the limit allows in a range of the given size.
func (l AddressLimit) Of(size int) (allowed int, limited bool) {
	if l.percent {
		return min(size, max(LeastShare, size*l.n/100)), true
	}
	return l.n, l.limited
}

// String returns the limit as ParseAddressLimit reads it.
func (l AddressLimit) String() string {
	switch {
	case !l.limited:
		return model.NoAddressLimit
	case l.percent:
		return strconv.Itoa(l.n) + "%"
	}
	return strconv.Itoa(l.n)
}
