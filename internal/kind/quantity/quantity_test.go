package quantity

import "testing"

func TestMilli(t *testing.T) {
	for text, want := range map[string]int64{"0": 0, "100m": 100, "1.5": 1500, "1Ki": 1024000, "1e3": 1000000, "1n": 1, "8Ei": Max, "1e99": Max} {
		if got, err := Milli(text); got != want || err != nil {
			t.Errorf("%s: got %d and %v, want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "-1", "1GB", "0x10", "Inf", "1e-999999999"} {
		if got, err := Milli(text); err == nil {
			t.Errorf("%q: got %d, want an error", text, got)
		}
	}
}
