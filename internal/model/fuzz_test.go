package model

import (
	"slices"
	"strings"
	"testing"
)

// FuzzNames checks that names are accepted by the documented rule, and that errors name the
// field.
func FuzzNames(f *testing.F) {
	for _, s := range []string{"web", "", "-", "a.b_c", "9", "a\n", strings.Repeat("x", NameLimit+1), "ü", "a\x00"} {
		f.Add(s)
	}
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	only := func(s, allowed string) bool {
		return strings.Trim(s, allowed) == "" && len(s) > 0 && len(s) <= NameLimit
	}
	f.Fuzz(func(t *testing.T, name string) {
		for _, c := range []struct {
			field, first, rest string
			err                error
		}{
			{"name", letters, letters + "0123456789-", ValidateName("name", name)},
			{"name", letters + "0123456789", letters + "0123456789-._", ValidateImageName(name)},
		} {
			if want := only(name, c.rest) && strings.Contains(c.first, name[:1]); want != (c.err == nil) {
				t.Errorf("%q: got error %v, want valid %t", name, c.err, want)
			}
			if e := AsError(c.err); c.err != nil && (e.Code != CodeInvalidEntity || !strings.HasPrefix(e.Message, c.field+" ") || len(e.Message) > 1000) {
				t.Errorf("%q: got %v, want a short InvalidEntity that starts with the field", name, c.err)
			}
		}
	})
}

// FuzzNodeGroup adds and removes nodes. There must be one number for each node, in
// ascending order, and the remaining nodes must keep theirs.
func FuzzNodeGroup(f *testing.F) {
	f.Add(3, []byte{1, 129, 2, 0, 130, 255})
	f.Fuzz(func(t *testing.T, count int, moves []byte) {
		if count < 0 || count > 50 || len(moves) > 50 {
			return
		}
		p := NodeGroup{Count: count}
		for _, m := range moves {
			before := p.NodeNumbers()
			if n := int(m & 0x7f); m >= 0x80 {
				p = p.Without(n)
				before = slices.DeleteFunc(slices.Clone(before), func(i int) bool { return i == n })
			} else {
				p = p.With(n)
			}
			now := p.NodeNumbers()
			if len(now) != p.Count || !slices.IsSorted(now) || len(slices.Compact(slices.Clone(now))) != p.Count {
				t.Fatalf("%d nodes have numbers %v", p.Count, now)
			}
			for _, n := range before {
				if !slices.Contains(now, n) {
					t.Fatalf("node %d disappeared: %v became %v", n, before, now)
				}
			}
		}
	})
}
