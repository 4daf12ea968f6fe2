// Package hours adds up how much quota was held for how long, by month in UTC.
package hours

import (
	"maps"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// KeptMonths is how many months before the present one an Account keeps.
const KeptMonths = 24

// Account has the hours of one project.
type Account struct {
	// Until is the time up to which the hours are counted, in milliseconds since the Unix epoch.
	Until int64 `json:"until"`
	// Months has lines by MonthOf. Their values are hours of a GB or of a COUNT.
	Months map[string][]model.QuotaLineItem `json:"months,omitempty"`
}

// MonthOf returns the name of a time's month. Names sort by time.
func MonthOf(t time.Time) string { return t.UTC().Format("2006-01") }

// Advance returns a copy that also counts the held lines from Until to now, without the months that are too old.
// If now is before Until, it counts nothing.
func (a Account) Advance(now time.Time, held []model.QuotaLineItem) Account {
	oldest := startOf(now).AddDate(0, -KeptMonths, 0)
	next := Account{Until: max(a.Until, now.UnixMilli()), Months: map[string][]model.QuotaLineItem{}}
	maps.Copy(next.Months, a.Months)
	maps.DeleteFunc(next.Months, func(month string, _ []model.QuotaLineItem) bool { return month < MonthOf(oldest) })

	for from := max(a.Until, oldest.UnixMilli()); from < next.Until; {
		start := startOf(time.UnixMilli(from))
		to := min(next.Until, start.AddDate(0, 1, 0).UnixMilli())
		if lines := add(next.Months[MonthOf(start)], held, time.Duration(to-from)*time.Millisecond); len(lines) > 0 {
			next.Months[MonthOf(start)] = lines
		}
		from = to
	}
	return next
}

func startOf(t time.Time) time.Time {
	year, month, _ := t.UTC().Date()
	return time.Date(year, month, 1, 0, 0, 0, 0, time.UTC)
}

func add(sums, held []model.QuotaLineItem, d time.Duration) []model.QuotaLineItem {
	sums = slices.Clone(sums)
	for _, line := range held {
		if line.Value == 0 {
			continue
		}

		line = inGigabytes(line)
		i := slices.IndexFunc(sums, func(sum model.QuotaLineItem) bool { return sum.Key == line.Key && sum.Unit == line.Unit })
		if i < 0 {
			i, sums = len(sums), append(sums, model.QuotaLineItem{Key: line.Key, Unit: line.Unit})
		}
		sums[i].Value += line.Value * d.Hours()
	}
	return sums
}

func inGigabytes(line model.QuotaLineItem) model.QuotaLineItem {
	if line.Unit != model.UnitCount {
		line.Value *= float64(input.Unit(string(line.Unit))) / (1 << 30)
		line.Unit = model.UnitGB
	}
	return line
}
