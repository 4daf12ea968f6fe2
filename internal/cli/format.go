package cli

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

// bytesText formats a size in binary units, e.g. "412.0 MiB".
func bytesText(n int64) string { return notation.Bytes(n) }

// durationText formats a duration, e.g. "0.4s", "3m12s" or "1h02m".
func durationText(d time.Duration) string {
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

// timeText formats milliseconds since the Unix epoch in UTC. It returns "" for 0.
func timeText(ms int64) string {
	if ms == 0 {
		return ""
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05 UTC")
}

// betweenMillis returns the time from start to end, both milliseconds since the Unix epoch.
func betweenMillis(start, end int64) time.Duration {
	return time.Duration(end-start) * time.Millisecond
}

// quotaText formats limits the way --limits and --cost accept them.
func quotaText(lines []types.QuotaLineItem) string { return notation.Quota(lines) }

// usageText formats the usage of each limit, one per line.
func usageText(limits, usage []types.QuotaLineItem) string {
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

// conditionsText formats conditions, one per line.
func conditionsText(conditions []types.Condition) string {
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

// pairsText formats a map as KEY=VALUE lines, sorted by key.
func pairsText(m map[string]string) string {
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

// errorText returns the text of an object's error, or "" if it has none.
func errorText(e *types.Error) string {
	if e == nil {
		return ""
	}
	return e.Error()
}

// splitList splits a comma-separated flag and drops empty items.
func splitList(text string) []string { return input.List(text) }

// joined formats each item and joins the results.
func joined[T any](items []T, separator string, text func(T) string) string {
	return strings.Join(mapped(items, text), separator)
}

func mapped[T any](items []T, text func(T) string) []string {
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = text(item)
	}
	return texts
}
