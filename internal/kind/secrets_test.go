package kind

import (
	"slices"
	"testing"
)

func TestMissingAndOutdated(t *testing.T) {
	requests := []Request{{Name: "ca"}, {Name: "server/a"}, {Name: "server/b"}}
	for _, tt := range []struct {
		have, missing, outdated []string
	}{
		{missing: []string{"ca", "server/a", "server/b"}},
		{have: []string{"ca", "old"}, missing: []string{"server/a", "server/b"}, outdated: []string{"old"}},
		{have: []string{"ca", "server/a", "server/b"}},
		{have: []string{"server/z", "ca", "server/a", "server/b", "server/0"}, outdated: []string{"server/0", "server/z"}},
	} {
		v := View{Secrets: map[string]Secret{}}
		for _, name := range tt.have {
			v.Secrets[name] = Secret{}
		}
		var missing []string
		for _, r := range v.Missing(requests) {
			missing = append(missing, r.Name)
		}
		if !slices.Equal(missing, tt.missing) || !slices.Equal(v.Outdated(requests), tt.outdated) {
			t.Errorf("with secrets %v: got missing %v, outdated %v; want %v and %v", tt.have, missing, v.Outdated(requests), tt.missing, tt.outdated)
		}
	}
}

// Only certificates are requested again, when they are due for renewal.
func TestDueCertificates(t *testing.T) {
	requests := []Request{{Name: "ca", CA: &CARequest{}}, {Name: "server", Certificate: &CertificateRequest{}}, {Name: "sa", KeyPair: true}}
	v := View{Secrets: map[string]Secret{"ca": {}, "server": {Renew: 1000}, "sa": {}}}
	for now, missing := range map[int64]int{999: 0, 1000: 1} {
		v.Now = now
		if got := v.Missing(requests); len(got) != missing || missing > 0 && got[0].Name != "server" {
			t.Errorf("at %d: got missing %v, want %d requests", now, got, missing)
		}
	}
}
