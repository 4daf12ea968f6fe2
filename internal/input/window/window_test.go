package window

import (
	"strings"
	"testing"
	"time"
)

func TestOpenSince(t *testing.T) {
	// 2027-01-02 is a Saturday. Berlin's clocks skip from 02:00 to 03:00 on 2027-03-28.
	for _, tt := range []struct{ window, now, want string }{
		{"Sat 02:00-06:00", "2027-01-02 02:00", "2027-01-02 02:00"},
		{"Sat 02:00-06:00", "2027-01-02 01:59", ""},
		{"Sat 02:00-06:00", "2027-01-02 06:00", ""},
		{"Sat 02:00-06:00", "2027-01-03 03:00", ""},
		{" saturday, SUN  2:00 – 6:00 utc\n", "2027-01-03 03:00", "2027-01-03 02:00"},
		{"Mon-Fri 22:00-02:00", "2027-01-02 01:00", "2027-01-01 22:00"},
		{"Mon-Fri 22:00-02:00", "2027-01-02 23:00", ""},
		{"Fri-Mon 00:00-24:00", "2027-01-03 23:59", "2027-01-03 00:00"},
		{"daily 04:00-04:00", "2027-01-05 03:00", "2027-01-04 04:00"},
		{"Sun 00:30-01:00 Europe/Berlin", "2027-01-02 23:45", "2027-01-02 23:30"},
		{"01:00-04:00 Europe/Berlin", "2027-03-28 01:59", "2027-03-28 00:00"},
		{"01:00-04:00 Europe/Berlin", "2027-03-28 02:00", ""},
	} {
		w, err := Parse(tt.window)
		if err != nil {
			t.Fatalf("%q: %v", tt.window, err)
		}
		const format = "2006-01-02 15:04"
		now, _ := time.Parse(format, tt.now)
		got := ""
		if since, open := w.OpenSince(now); open {
			got = since.UTC().Format(format)
		}
		if got != tt.want {
			t.Errorf("%q at %s: got %q, want %q", tt.window, tt.now, got, tt.want)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"weekends":                "such as \"Sat,Sun 02:00-06:00",
		"0 2 * * 6":               "want days, times",
		"Samstag 02:00-06:00":     `"Samstag" is not a day`,
		"Sat 02:00-25:00":         "25:00 is not a time of day",
		"Sat 02:60-06:00":         "02:60 is not a time of day",
		"Sat 02:00-02:05":         "shorter than 15 minutes",
		"Sat 02:00-06:00 Berlin":  `"Berlin" is not a time zone`,
		"Sat 02:00-06:00 Local":   "not a time zone",
		"Sat 02:00-06:00 ../../x": "not a time zone",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", text, err, want)
		}
	}
}
