package quota

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestAddressLimit(t *testing.T) {
	for _, c := range []struct {
		text       string
		size, want int // want is -1 for no limit
	}{
		{"50%", 40, 20}, {" 25 % ", 253, 63}, {"50%", 20, 16}, {"50%", 8, 8}, {"100%", 40, 40},
		{"4", 40, 4}, {"0", 40, 0}, {"010", 40, 10}, {"None", 40, -1}, {"unlimited", 40, -1},
	} {
		limit, err := ParseAddressLimit("limit", c.text)
		got, limited := limit.Of(c.size)
		if !limited {
			got = -1
		}
		if err != nil || got != c.want {
			t.Errorf("%q of %d: got %d, %v; want %d", c.text, c.size, got, err, c.want)
		}
	}
	for _, text := range []string{"", "half", "0%", "101%", "-1", "0.5", "1,5%", "%", "1e9"} {
		if _, err := ParseAddressLimit("limit", text); code(err) != model.CodeInvalidEntity {
			t.Errorf("%q: got %v, want InvalidEntity", text, err)
		}
	}
}

func TestPercentageStaysWithinTheRange(t *testing.T) {
	r := rand.New(rand.NewPCG(9, 10))
	for range 2_000 {
		percent, size := 1+r.IntN(100), r.IntN(1<<r.IntN(25))
		limit, err := ParseAddressLimit("limit", fmt.Sprint(percent, "%"))
		got, _ := limit.Of(size)
		if err != nil || got > size || got < min(size, LeastShare) || got > LeastShare && got*100 > size*percent {
			t.Fatalf("%d%% of %d: got %d, %v; want that share, or %d if the range has them", percent, size, got, err, LeastShare)
		}
	}
}

func FuzzParseAddressLimit(f *testing.F) {
	for _, s := range []string{"", "50%", "20", "none", "-0", "1e2%", "1,5"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		limit, err := ParseAddressLimit("limit", text)
		if err != nil {
			if !strings.HasPrefix(model.AsError(err).Message, "limit") {
				t.Fatalf("got %v, want an error that names the field", err)
			}
			return
		}
		if again, err := ParseAddressLimit("limit", limit.String()); err != nil || again != limit {
			t.Fatalf("%q: got %v, %v; want %v again", text, again, err, limit)
		}
	})
}
