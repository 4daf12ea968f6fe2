package tenantcmd

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/cli/kit"
)

// FuzzLimits checks that the CLI prints accepted limits in a form that it accepts
// again, and that errors name the flag.
func FuzzLimits(f *testing.F) {
	for _, s := range []string{"vm.memory 64 GB, vm.cpu 32 COUNT", "", ",", "a 1", "vm 1 count", "a -1 GB", "a 0x1 B", "a 1e3 MB", "ü 1 COUNT"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		lines, err := ParseLines("limits", text)
		if err != nil {
			if _, ok := errors.AsType[kit.UsageError](err); !ok || !strings.HasPrefix(err.Error(), "--limits") {
				t.Errorf("got error %v, want one that names its cause", err)
			}
			return
		}
		again, err := ParseLines("limits", kit.QuotaText(lines))
		if err != nil || !reflect.DeepEqual(lines, again) {
			t.Errorf("%q is printed as %q, which is not the same: %v", text, kit.QuotaText(lines), err)
		}
	})
}
