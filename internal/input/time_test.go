package input

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

func TestDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "90m": 90 * time.Minute, "30d": 30 * day, "30D": 30 * day, "1d12h": 36 * time.Hour, "1.5d": 36 * time.Hour, "-7d": -7 * day,
		"1h 30m": 90 * time.Minute, " 2 weeks ": 14 * day, "1y": 365 * day, "8H": 8 * time.Hour, "10 min": 10 * time.Minute, "1h02m": 62 * time.Minute,
	} {
		if got, err := Duration(text); got != want || err != nil {
			t.Errorf("%q: got %v and %v, want %v", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"": "not a duration", "-": "not a duration", "soon": "not a duration", "30": "no unit", "1h30": "no unit", "1M": "minutes or months",
		"1 month": "unknown unit", "1,5h": "comma", "300y": "too large", ".d": "not a number",
	} {
		_, err := Duration(text)
		wantError(t, text, err, want)
	}
}

func TestDurationsAddUp(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	for range 2000 {
		days, rest := random.IntN(10000), time.Duration(random.Int64N(int64(day)))
		text, want := fmt.Sprintf("%dd%s", days, rest), time.Duration(days)*day+rest
		if got, err := Duration(text); got != want || err != nil {
			t.Fatalf("%q: got %v and %v, want %v", text, got, err, want)
		}
	}
}

var now = time.Date(2027, 1, 31, 8, 0, 0, 0, time.UTC)

func TestTime(t *testing.T) {
	for text, before := range map[string]time.Duration{
		"24h": day, "-24h": day, "7d": 7 * day, "2 days ago": 2 * day, "2027-01-31": 8 * time.Hour, "2027/1/31": 8 * time.Hour,
		"2027-01-31 7:30": 30 * time.Minute, "2027-01-31t08:00:00z": 0, "2027-01-31 08:00:00 UTC": 0, "2027-01-31T09:00+01": 0,
		"2027-01-31 02:30:00 -0530": 0, "2027-01-31T07:59:59,5": time.Second / 2,
	} {
		if got, err := Time(text, now); !got.Equal(now.Add(-before)) || err != nil {
			t.Errorf("%q: got %v and %v, want %v", text, got, err, now.Add(-before))
		}
	}
	for text, want := range map[string]string{
		"": "not a time", "7": "not a time", "01/02/2027": "month", "31.01.2027": "month", "2027-31-01": "does not exist",
		"2027-01-31 25:00": "does not exist", "2027-01-31 08:00 CST": "zone",
	} {
		_, err := Time(text, now)
		wantError(t, text, err, want)
	}
}

func TestTimeReadsWhatIsPrinted(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 8))
	for range 1000 {
		want := time.Unix(1e9+random.Int64N(2e9), 0).UTC()
		local := want.In(time.FixedZone("ABC", (random.IntN(100)-48)*15*60))
		for _, text := range []string{
			want.Format("2006-01-02 15:04:05 UTC"), want.Format(time.DateTime), local.Format(time.RFC3339), local.String(),
			fmt.Sprint(want.Unix()), fmt.Sprint(want.UnixMilli()),
		} {
			if got, err := Time(text, now); !got.Equal(want) || err != nil {
				t.Fatalf("%q: got %v and %v, want %v", text, got, err, want)
			}
		}
	}
}

func FuzzTimes(f *testing.F) {
	for _, text := range []string{"1d12h", "2 weeks", "2027-01-31 08:00:00 UTC", "1801382400000", "1,5h"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if d, err := Duration(text); err == nil {
			if again, err := Duration(d.String()); again != d || err != nil {
				t.Fatalf("got %v and %v, want %v", again, err, d)
			}
		}
		if at, err := Time(text, now); err == nil && at.Year() >= 0 && at.Year() <= 9999 {
			if again, err := Time(at.Format(time.RFC3339Nano), now); !again.Equal(at) || err != nil {
				t.Fatalf("got %v and %v, want %v", again, err, at)
			}
		}
	})
}

func TestDurationTextIsReadBack(t *testing.T) {
	for _, want := range []string{"5m", "1h", "1h30m", "24h", "25h", "7d"} {
		if d, err := Duration(want); err != nil || DurationText(d) != want {
			t.Errorf("got %q and %v, want %q", DurationText(d), err, want)
		}
	}
}
