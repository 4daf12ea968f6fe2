// Package sources reads the lists of who may connect to a cluster or a VM, such as
// "10.1.0.0/16, cluster:web, vm:jump".
//
// The package is pure.
package sources

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"github.com/pleiad/pleiad/internal/model"
)

// None is the list that allows nobody. An empty one allows everybody.
const None = "none"

// Kinds of objects that a list can name.
const (
	Cluster = "cluster"
	VM      = "vm"
)

// maxEntries keeps the rules small.
const maxEntries = 100

// List is a parsed list.
type List struct {
	Ranges  []netip.Prefix
	Objects []Object
}

// Object stands for the clusters or the VMs of the project that have a name, which is in lower case.
type Object struct{ Kind, Name string }

func (o Object) String() string { return o.Kind + ":" + o.Name }

// Parse reads a list that is not empty. Commas or white space separate its entries.
func Parse(text string) (l List, _ error) {
	entries := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
	switch {
	case len(entries) == 0:
		return l, errors.New("must have an entry; " + None + " allows nobody")
	case len(entries) > maxEntries:
		return l, fmt.Errorf("must have at most %d entries (has %d); join addresses into ranges", maxEntries, len(entries))
	case len(entries) == 1 && entries[0] == None:
		return l, nil
	}

	for _, entry := range entries {
		if err := l.add(entry); err != nil {
			return List{}, err
		}
	}
	return l, nil
}

func (l *List) add(entry string) error {
	if kind, name, _ := strings.Cut(entry, ":"); kind == Cluster || kind == VM {
		if name == "" {
			return fmt.Errorf("%q needs a name after the colon, without a space", entry)
		}

		l.Objects = append(l.Objects, Object{kind, name})
		return nil
	}

	prefix, err := parseRange(entry)
	l.Ranges = append(l.Ranges, prefix)
	return err
}

func parseRange(entry string) (netip.Prefix, error) {
	prefix, err := netip.ParsePrefix(entry)
	if address, isNot := netip.ParseAddr(entry); isNot == nil {
		prefix, err = netip.PrefixFrom(address, address.BitLen()), nil
	}

	switch {
	case entry == None:
		return prefix, errors.New(None + " cannot have other entries next to it")
	case err != nil:
		return prefix, fmt.Errorf("%q is no address, no range such as 10.1.0.0/16, no cluster:NAME and no vm:NAME", model.Clip(entry))
	case !prefix.Addr().Is4():
		return prefix, fmt.Errorf("%s is not IPv4, and no source can connect over IPv6", model.Clip(entry))
	case prefix != prefix.Masked():
		return prefix, fmt.Errorf("%s is not the start of its range; write %s, or %s for one address", entry, prefix.Masked(), prefix.Addr())
	}
	return prefix, nil
}

// Compact returns sorted ranges with the same addresses, of which none contains another. Firewalls refuse those that do.
func Compact(ranges []netip.Prefix) (compact []netip.Prefix) {
	for _, r := range slices.SortedFunc(slices.Values(ranges), byStartAndSize) {
		if len(compact) == 0 || !compact[len(compact)-1].Overlaps(r) {
			compact = append(compact, r)
		}
	}
	return compact
}

func byStartAndSize(a, b netip.Prefix) int {
	if order := a.Addr().Compare(b.Addr()); order != 0 {
		return order
	}
	return a.Bits() - b.Bits()
}

// OfAddresses returns a range for each text that is an IPv4 address.
func OfAddresses(addresses []string) (ranges []netip.Prefix) {
	for _, text := range addresses {
		if a, err := netip.ParseAddr(text); err == nil && a.Is4() {
			ranges = append(ranges, netip.PrefixFrom(a, a.BitLen()))
		}
	}
	return ranges
}

// OfVM returns the addresses of a VM that Pleiad knows. Those from DHCP are not among them.
func OfVM(v *model.VM) (ranges []netip.Prefix) {
	for _, n := range v.Networks {
		ranges = append(ranges, OfAddresses([]string{n.IPAddress})...)
	}
	return ranges
}
