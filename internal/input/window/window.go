// Package window reads weekly periods such as "Sat,Sun 02:00-06:00 Europe/Berlin".
package window

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // a server's machine may have no time zones

	"github.com/pleiad/pleiad/internal/input"
)

// Window is a period that recurs on some days of the week.
type Window struct {
	days [7]bool // on which it opens, by time.Weekday
	// from and until are minutes of the day. Unless until is greater, it is on the next day.
	from, until int
	zone        *time.Location
}

// shortest keeps a window from passing unnoticed.
const shortest = 15

const minutesPerDay = 24 * 60

var (
	layout = regexp.MustCompile(`^(\D*?)\s*(\d\d?):(\d\d)\s*-\s*(\d\d?):(\d\d)(?:\s+(\S+))?$`)
	dashes = strings.NewReplacer("–", "-", "—", "-")
)

// Parse reads "[DAYS] HH:MM-HH:MM [ZONE]". The defaults are every day, and UTC.
func Parse(text string) (w Window, err error) {
	m := layout.FindStringSubmatch(dashes.Replace(input.Word(text)))
	if m == nil {
		return w, errors.New(`want days, times and a time zone, such as "Sat,Sun 02:00-06:00 Europe/Berlin"`)
	}
	var errs [4]error
	w.days, errs[0] = parseDays(m[1])
	w.from, errs[1] = parseMinutes(m[2], m[3])
	w.until, errs[2] = parseMinutes(m[4], m[5])
	w.zone, errs[3] = parseZone(m[6])
	for _, err := range errs {
		if err != nil {
			return Window{}, err
		}
	}
	if w.from %= minutesPerDay; w.until <= w.from {
		w.until += minutesPerDay
	}
	if w.until-w.from < shortest {
		return Window{}, fmt.Errorf("the window is shorter than %d minutes; make it longer", shortest)
	}
	return w, nil
}

func parseDays(text string) (days [7]bool, err error) {
	if text == "" || strings.EqualFold(text, "daily") {
		text = "Mon-Sun"
	}
	for span := range strings.SplitSeq(text, ",") {
		first, last, isRange := strings.Cut(span, "-")
		if !isRange {
			last = first
		}
		from, err := parseDay(first)
		if err != nil {
			return days, err
		}
		to, err := parseDay(last)
		if err != nil {
			return days, err
		}
		for day := from; day != to; day = (day + 1) % 7 {
			days[day] = true
		}
		days[to] = true
	}
	return days, nil
}

func parseDay(text string) (time.Weekday, error) {
	text = strings.TrimSpace(text)
	for day := range time.Weekday(7) {
		if strings.EqualFold(text, day.String()) || strings.EqualFold(text, day.String()[:3]) {
			return day, nil
		}
	}
	return 0, fmt.Errorf("%.40q is not a day; write days such as Sat,Sun or Mon-Fri", text)
}

func parseMinutes(hour, minute string) (int, error) {
	h, _ := strconv.Atoi(hour) // the layout matches only digits
	m, _ := strconv.Atoi(minute)
	if m > 59 || 60*h+m > minutesPerDay {
		return 0, fmt.Errorf("%s:%s is not a time of day; write 00:00 to 24:00", hour, minute)
	}
	return 60*h + m, nil
}

func parseZone(name string) (*time.Location, error) {
	if name == "" || strings.EqualFold(name, "UTC") {
		return time.UTC, nil
	}
	// Replicas may differ in their local zone.
	if zone, err := time.LoadLocation(name); err == nil && name != "Local" {
		return zone, nil
	}
	return nil, fmt.Errorf("%.60q is not a time zone; write UTC or a name such as Europe/Berlin", name)
}

// OpenSince returns when the window opened, or false if it is closed at that time.
func (w Window) OpenSince(now time.Time) (time.Time, bool) {
	year, month, today := now.In(w.zone).Date()
	for _, day := range []int{today, today - 1} {
		at := func(minutes int) time.Time { return time.Date(year, month, day, 0, minutes, 0, 0, w.zone) }
		const noon = minutesPerDay / 2 // some zones skip midnight
		if start := at(w.from); w.days[at(noon).Weekday()] && !now.Before(start) && now.Before(at(w.until)) {
			return start, true
		}
	}
	return time.Time{}, false
}
