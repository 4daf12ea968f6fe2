package input

import (
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const day = 24 * time.Hour

var durationUnits = map[string]time.Duration{
	"ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "μs": time.Microsecond, "ms": time.Millisecond,
	"s": time.Second, "sec": time.Second, "secs": time.Second, "second": time.Second, "seconds": time.Second,
	"m": time.Minute, "min": time.Minute, "mins": time.Minute, "minute": time.Minute, "minutes": time.Minute,
	"h": time.Hour, "hr": time.Hour, "hrs": time.Hour, "hour": time.Hour, "hours": time.Hour,
	"d": day, "day": day, "days": day,
	"w": 7 * day, "week": 7 * day, "weeks": 7 * day,
	"y": 365 * day, "year": 365 * day, "years": 365 * day,
}

var durationPart = regexp.MustCompile(`^([\d.,]+)[\s\pZ]*(\pL*)[\s\pZ]*`)

// Duration reads what time.ParseDuration reads, and also days, weeks, years of 365 days, and units
// as words: 30d, "1h 30m", "2 weeks".
func Duration(text string) (time.Duration, error) {
	text = strings.TrimSpace(text)
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}
	rest, negative := strings.CutPrefix(strings.TrimPrefix(text, "+"), "-")
	sum := new(big.Rat)
	for first := true; first || rest != ""; first = false {
		part := durationPart.FindStringSubmatch(rest)
		if part == nil {
			return 0, fmt.Errorf("%s is not a duration such as 90m, 8h or 30d", quote(text))
		}
		rest = rest[len(part[0]):]
		if _, err := Number(part[1]); err != nil {
			return 0, err
		}
		unit, known := durationUnits[strings.ToLower(part[2])]
		switch {
		case part[2] == "":
			return 0, fmt.Errorf("%s has no unit; add s, m, h or d", quote(text))
		case part[2] == "M":
			return 0, fmt.Errorf("%s can mean minutes or months; write minutes as 5m, and months in days, as 30d", quote(text))
		case !known:
			return 0, fmt.Errorf("%s has an unknown unit; use s, m, h, d, w or y", quote(text))
		}
		amount, _ := new(big.Rat).SetString(part[1]) // Number has accepted it
		sum.Add(sum, amount.Mul(amount, big.NewRat(int64(unit), 1)))
	}
	if negative {
		sum.Neg(sum)
	}
	nanoseconds := new(big.Int).Quo(sum.Num(), sum.Denom())
	if !nanoseconds.IsInt64() {
		return 0, tooLarge(text)
	}
	return time.Duration(nanoseconds.Int64()), nil
}

var (
	// timePattern finds the date, hours and minutes, seconds, and the offset. Go prints the zone's name after the offset.
	timePattern = regexp.MustCompile(`^(\d{4}[-/]\d\d?[-/]\d\d?)(?:[T ] *(\d\d?:\d\d)(:\d\d(?:[.,]\d+)?)?)? *(?:Z|UTC|GMT|([-+]\d\d)(?::?(\d\d))?(?: [A-Z]{3,5})?)?$`)
	// unixPattern matches seconds and milliseconds since 1970, from 2001 on.
	unixPattern  = regexp.MustCompile(`^\d{10}(\d{3})?$`)
	localPattern = regexp.MustCompile(`^\d\d?[-/.]\d\d?[-/.]\d{2,4}\b`)
	namedZone    = regexp.MustCompile(`:\d\d +[A-Z]{3,5}$`)
)

// Time reads a date, a time in any form that Pleiad prints, or an age such as 24h, -24h or
// "7d ago", which it subtracts from now. A time without a zone is in UTC.
func Time(text string, now time.Time) (time.Time, error) {
	text = strings.TrimSpace(text)
	if age, err := Duration(strings.TrimSuffix(text, " ago")); err == nil {
		return now.Add(-age.Abs()), nil
	}
	if found := unixPattern.FindStringSubmatch(text); found != nil {
		n, _ := strconv.ParseInt(text, 10, 64) // the pattern has checked it
		if found[1] == "" {
			n *= 1000
		}
		return time.UnixMilli(n).UTC(), nil
	}
	upper := strings.ToUpper(text)
	switch found := timePattern.FindStringSubmatch(upper); {
	case found != nil:
		t, err := time.Parse("2006-1-2 15:04:05 -07:00", completeTime(found[1:]))
		if err != nil {
			return time.Time{}, fmt.Errorf("%s does not exist; check the order: year, month, day", quote(text))
		}
		return t.UTC(), nil
	case localPattern.MatchString(text):
		return time.Time{}, fmt.Errorf("%s does not say which number is the month; write dates as 2027-01-31", quote(text))
	case namedZone.MatchString(upper):
		return time.Time{}, fmt.Errorf("%s has the name of a zone, which can be ambiguous; use UTC, or an offset such as +01:00", quote(text))
	}
	return time.Time{}, fmt.Errorf("%s is not a time such as 24h, 7d, 2027-01-31 or 2027-01-31T08:00:00Z", quote(text))
}

// completeTime fills in the groups of timePattern that the text left out.
func completeTime(groups []string) string {
	for i, fallback := range []string{"", "00:00", ":00", "+00", "00"} {
		if groups[i] == "" {
			groups[i] = fallback
		}
	}
	return fmt.Sprintf("%s %s%s %s:%s", strings.ReplaceAll(groups[0], "/", "-"), groups[1], groups[2], groups[3], groups[4])
}

// DurationText writes a duration in whole minutes as Duration reads it, such as 90m as "1h30m", and 168h as "7d".
func DurationText(d time.Duration) string {
	switch hours, minutes := int(d/time.Hour), int(d%time.Hour/time.Minute); {
	case d > day && d%day == 0:
		return fmt.Sprintf("%dd", d/day)
	case hours == 0:
		return fmt.Sprintf("%dm", minutes)
	case minutes == 0:
		return fmt.Sprintf("%dh", hours)
	default:
		return fmt.Sprintf("%dh%dm", hours, minutes)
	}
}
