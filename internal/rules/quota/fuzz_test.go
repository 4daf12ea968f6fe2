package quota

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/pleiad/pleiad/internal/model"
)

// FuzzParse checks that accepted lines survive being written and parsed again, and that
// adding and subtracting a set restores the original.
func FuzzParse(f *testing.F) {
	f.Add("vm.memory", 4.0, "GB", "vm.cpu", 0.1)
	f.Add("a", 1e-9, "GB", "a", -1.0)
	f.Add("vm", 1e12, "COUNT", "subdivide.percent", 1e300)
	f.Add(strings.Repeat("k", KeyLimit+1), 1.0, "parsec", "", 0.0)
	f.Fuzz(func(t *testing.T, key string, value float64, unit, other string, count float64) {
		lines := []model.QuotaLineItem{{Key: key, Value: value, Unit: model.Unit(unit)}, {Key: other, Value: count, Unit: model.UnitCount}}
		s, err := Parse("limits", lines)
		if err != nil {
			if e := model.AsError(err); e.Code != model.CodeInvalidEntity || !strings.HasPrefix(e.Message, "limits[") {
				t.Fatalf("got %v, want an InvalidEntity that names the line", err)
			}
			return
		}
		again, err := Parse("limits", s.Lines())
		if err != nil || !cmp.Equal(s, again, cmp.AllowUnexported(Amount{})) {
			t.Fatalf("%v was parsed again as %v, %v", s, again, err)
		}
		sum, err := s.Add(s)
		if err != nil {
			return // the sum exceeds the maximum
		}
		if back, err := sum.Sub(s); err != nil || back.String() != s.String() {
			t.Fatalf("adding and subtracting %v gives %v, %v", s, back, err)
		}
		nothing := s[key].IsZero() && s[other].IsZero()
		if err := Check(s, s, s); (err == nil) != nothing {
			t.Fatalf("limit, usage and request of %v: got error %v, want one unless all amounts are zero", s, err)
		}
		if err := Check(s, s.Zero(), s); err != nil {
			t.Fatalf("a request of exactly the limit %v: got error %v, want none", s, err)
		}
	})
}
