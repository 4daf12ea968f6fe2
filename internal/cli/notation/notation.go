// Package notation formats and parses the values that both the commands and the setup wizard
// show or accept.
package notation

import (
	"cmp"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clierr"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// OneLine replaces tabs and line breaks, which messages and descriptions may contain.
func OneLine(text string) string {
	return strings.Join(strings.FieldsFunc(model.Printable(text), func(r rune) bool { return r == '\n' || r == '\t' }), " ")
}

// Bytes formats a size in binary units, e.g. "412.0 MiB".
func Bytes(n int64) string {
	const unit = 1024
	if n < unit {
		return strconv.FormatInt(n, 10) + " B"
	}
	value, prefix := float64(n)/unit, 0
	for value >= unit && prefix < len("KMGTPE")-1 {
		value, prefix = value/unit, prefix+1
	}
	return fmt.Sprintf("%.1f %ciB", value, "KMGTPE"[prefix])
}

// Quota formats limits the way --limits and --cost accept them.
func Quota(lines []types.QuotaLineItem) string {
	texts := make([]string, len(lines))
	for i, l := range lines {
		texts[i] = fmt.Sprintf("%s %s %s", l.Key, strconv.FormatFloat(l.Value, 'f', -1, 64), l.Unit)
	}
	return strings.Join(texts, ", ")
}

// Subnet describes a subnet in one line.
func Subnet(spec types.SubnetCreateSpec) string {
	text := fmt.Sprintf("%s on %s", spec.CIDR, cmp.Or(strings.Join(spec.PortGroups.Names, ", "), "a new network that Pleiad creates"))
	if spec.RangeStart != "" {
		text += fmt.Sprintf(", VMs get %s to %s", spec.RangeStart, spec.RangeEnd)
	}
	return text
}

// ParseRange splits START-END. The server checks whether both are in the subnet.
func ParseRange(text string) (start, end string, err error) {
	if text == "" {
		return "", "", nil
	}
	start, end, _ = strings.Cut(text, "-")
	for _, address := range []*string{&start, &end} {
		parsed, err := netip.ParseAddr(strings.TrimSpace(*address))
		if err != nil {
			return "", "", clierr.Usagef("--range must be START-END, two IP addresses (was %q)", text)
		}
		*address = parsed.String()
	}
	return start, end, nil
}

// ParseCount reads an argument or an answer that counts something. name is its name in the error.
func ParseCount(name, text string) (int, error) {
	count, err := input.Count(text)
	switch {
	case err != nil:
		return 0, clierr.Usagef("%s: %w", name, err)
	case count < 0:
		return 0, clierr.Usagef("%s must be 0 or more (was %q)", name, text)
	}
	return int(count), nil
}
