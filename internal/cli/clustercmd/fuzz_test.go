package clustercmd

import (
	"errors"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/vmcmd"
)

// FuzzPairs checks that the flags for lists of pairs lose no item, and that errors name the flag.
func FuzzPairs(f *testing.F) {
	for _, s := range []string{"", "root ssd boot=true, scratch ssd 5", "a:b,c:d:e", "disk:1,vm:2", "docker.io=https://a,b=c", "a b", ":", "=", "a b 99999999999999999999"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		given := len(kit.SplitList(text))
		check := func(flag string, got int, err error) {
			if err == nil {
				if got != given {
					t.Errorf("--%s: got %d items of %q, want %d", flag, got, text, given)
				}
			} else if _, ok := errors.AsType[kit.UsageError](err); !ok || !strings.HasPrefix(err.Error(), "--"+flag) {
				t.Errorf("got error %v, want one that names its cause", err)
			}
		}
		disks, err := vmcmd.ParseDisks(text)
		check("disks", len(disks), err)
		near, err := vmcmd.ParseLocalities("affinities", text)
		check("affinities", len(near), err)
		if _, err := vmcmd.ParsePairs("environment", text); err != nil {
			check("environment", 0, err)
		}
		if _, err := parseMirrors([]string{text}); err != nil {
			check("registry-mirror", 0, err)
		}
	})
}
