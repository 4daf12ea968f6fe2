package kit

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/input"
)

// BytesText formats a size in binary units, e.g. "412.0 MiB".
func BytesText(n int64) string { return notation.Bytes(n) }

// DurationText formats a duration, e.g. "0.4s", "3m12s" or "1h02m".
func DurationText(d time.Duration) string {
	tenths, seconds := max(0, d.Round(100*time.Millisecond)), d.Round(time.Second)
	switch {
	case tenths < time.Minute:
		return fmt.Sprintf("%.1fs", tenths.Seconds())
	case seconds < time.Hour:
		return fmt.Sprintf("%dm%02ds", seconds/time.Minute, seconds%time.Minute/time.Second)
	default:
		return fmt.Sprintf("%dh%02dm", seconds/time.Hour, seconds%time.Hour/time.Minute)
	}
}

// TimeText formats milliseconds since the Unix epoch in UTC. It returns "" for 0.
func TimeText(ms int64) string {
	if ms == 0 {
		return ""
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05 UTC")
}

// BetweenMillis returns the time from start to end, both milliseconds since the Unix epoch.
func BetweenMillis(start, end int64) time.Duration {
	return time.Duration(end-start) * time.Millisecond
}

// QuotaText formats limits the way --limits and --cost accept them.
func QuotaText(lines []types.QuotaLineItem) string { return notation.Quota(lines) }

// UsageText formats the usage of each limit, one per line.
func UsageText(limits, usage []types.QuotaLineItem) string {
	used := map[string]types.QuotaLineItem{}
	for _, u := range usage {
		used[u.Key] = u
	}
	texts := make([]string, len(limits))
	for i, l := range limits {
		u, ok := used[l.Key]
		if !ok {
			u = types.QuotaLineItem{Unit: l.Unit}
		}
		texts[i] = fmt.Sprintf("%s: %s %s of %s %s", l.Key,
			strconv.FormatFloat(u.Value, 'f', -1, 64), u.Unit,
			strconv.FormatFloat(l.Value, 'f', -1, 64), l.Unit)
	}
	return strings.Join(texts, "\n")
}

// ConditionsText formats conditions, one per line.
func ConditionsText(conditions []types.Condition) string {
	texts := make([]string, len(conditions))
	for i, c := range conditions {
		texts[i] = c.Type + "=" + c.Status
		if c.Reason != "" {
			texts[i] += " (" + c.Reason + ")"
		}
		if c.Message != "" {
			texts[i] += ": " + c.Message
		}
	}
	return strings.Join(texts, "\n")
}

// PairsText formats a map as KEY=VALUE lines, sorted by key.
func PairsText(m map[string]string) string {
	texts := make([]string, 0, len(m))
	for _, k := range slices.Sorted(maps.Keys(m)) {
		texts = append(texts, k+"="+m[k])
	}
	return strings.Join(texts, "\n")
}

func groupsText(groups []types.SecurityGroup) string {
	names := make([]string, len(groups))
	for i, g := range groups {
		names[i] = g.Name
	}
	return strings.Join(names, ",")
}

// ErrorText returns the text of an object's error, or "" if it has none.
func ErrorText(e *types.Error) string {
	if e == nil {
		return ""
	}
	return e.Error()
}

// SplitList splits a comma-separated flag and drops empty items.
func SplitList(text string) []string { return input.List(text) }

// Joined formats each item and joins the results.
func Joined[T any](items []T, separator string, text func(T) string) string {
	return strings.Join(Mapped(items, text), separator)
}

func Mapped[T any](items []T, text func(T) string) []string {
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = text(item)
	}
	return texts
}

func AmountText(value float64, unit types.Unit) string {
	return strconv.FormatFloat(value, 'f', -1, 64) + " " + string(unit)
}

func Capitalized(word string) string {
	first := min(1, len(word))
	return strings.ToUpper(word[:first]) + word[first:]
}

// GigabytesText returns "" for 0.
func GigabytesText(size int) string {
	if size == 0 {
		return ""
	}
	return strconv.Itoa(size) + " GB"
}

func YesText(yes bool) string {
	if yes {
		return "yes"
	}
	return ""
}

// AgeText says how long ago a time in milliseconds since the Unix epoch was, or returns "" for 0.
func AgeText(ms int64) string {
	const day = 24 * time.Hour
	switch age := time.Since(time.UnixMilli(ms)); {
	case ms == 0:
		return ""
	case age < time.Minute:
		return "<1m"
	case age < 2*time.Hour:
		return fmt.Sprintf("%dm", age/time.Minute)
	case age < 2*day:
		return fmt.Sprintf("%dh", age/time.Hour)
	default:
		return fmt.Sprintf("%dd", age/day)
	}
}
