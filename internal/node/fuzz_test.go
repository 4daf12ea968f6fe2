package node

import (
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// FuzzState starts an agent with arbitrary state files. It must continue with what is
// valid, report the rest, and never panic.
func FuzzState(f *testing.F) {
	p := scriptPlan([]string{"a:1", "x/b:2", "c:3?"})
	raw, err := json.Marshal(p)
	if err != nil {
		f.Fatal(err)
	}
	results := func(r ...plan.StepResult) []byte {
		raw, err := json.Marshal(r)
		if err != nil {
			f.Fatal(err)
		}
		return raw
	}
	f.Add(raw, results(), []byte(nil))
	f.Add(raw, results(plan.StepResult{ID: "a", Hash: p.Steps[0].Hash(), State: plan.StepDone, Attempts: 1},
		plan.StepResult{ID: "b", Hash: p.Steps[1].Hash(), State: plan.StepRunning, Attempts: -1}), []byte("{}"))
	f.Add([]byte("{"), results(plan.StepResult{ID: "a", State: "ELSE", Attempts: 1 << 40}), []byte("x"))
	f.Add([]byte(nil), []byte("[null,{}]"), []byte(`{"nodeId":"a","hostname":"b","controllerUrls":["https://c"],"token":"d","ca":"e"}`))
	st, err := openState(f.TempDir())
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { _ = st.close() })
	log := slog.New(slog.DiscardHandler)
	f.Fuzz(func(t *testing.T, planned, results, boot []byte) {
		for name, content := range map[string][]byte{filePlan: planned, fileResults: results, fileBootstrap: boot} {
			if err := os.WriteFile(filepath.Join(st.dir, name), content, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if _, ok, err := st.bootstrap(); ok != (err == nil) {
			t.Errorf("bootstrap document: got ok %v, error %v", ok, err)
		}
		saved, journal, err := st.loadPlan(log)
		if err != nil {
			if !strings.Contains(err.Error(), fileResults) {
				t.Errorf("the error does not name the file: %v", err)
			}
			return
		}
		a := newApplier(saved, journal)
		now := time.Unix(1_000_000, 0)
		for range 3 {
			for _, d := range a.next(now) {
				if d.verb == start && (saved == nil || d.step.ID == "") {
					t.Fatalf("started step %+v, which is not in plan %+v", d.step, saved)
				}
			}
			now = now.Add(time.Hour)
		}
		if err := st.saveResults(a.journal()); err != nil {
			t.Fatal(err)
		}
		if _, again, err := st.loadPlan(log); err != nil || len(again) != len(a.journal()) {
			t.Errorf("saved results %v, loaded %v, error %v", a.journal(), again, err)
		}
	})
}

// FuzzCredentials parses arbitrary keys and certificates.
func FuzzCredentials(f *testing.F) {
	key, err := newKey()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(key)
	f.Add([]byte("-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n"))
	f.Add([]byte(nil))
	f.Fuzz(func(t *testing.T, text []byte) {
		if k, err := parseKey(text); err == nil && k.Curve == nil {
			t.Error("accepted a key without a curve")
		}
		if certs, err := parseCertificates(string(text)); err == nil && (len(certs) == 0 || len(certs[0].Raw) == 0) {
			t.Errorf("accepted as certificates: %v", certs)
		}
	})
}

// FuzzHostsFile checks that any /etc/hosts gets our line exactly once, however often it is written.
func FuzzHostsFile(f *testing.F) {
	f.Add("127.0.0.1 localhost\n127.0.1.1 old\n::1 ip6-localhost")
	f.Add("")
	f.Add("\r\n# pleiad\n\x00 127.0.0.1")
	f.Fuzz(func(t *testing.T, old string) {
		b := bootstrap.Bootstrap{Hostname: "demo-worker-0"}
		once := hostsFile(old, b)
		if strings.Count(once, "127.0.1.1 demo-worker-0 "+hostsMark+"\n") != 1 || hostsFile(once, b) != once {
			t.Errorf("%q: got %q, want our line once", old, once)
		}
	})
}

// FuzzMeminfo checks that the amount of memory is never negative.
func FuzzMeminfo(f *testing.F) {
	f.Add([]byte("MemTotal:       16384 kB\nMemFree: 1 kB\n"))
	f.Add([]byte("MemTotal: -5 kB"))
	f.Add([]byte("MemTotal: 9223372036854775807 kB"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if n := memTotal(text); n < 0 {
			t.Errorf("%q: got %d bytes", text, n)
		}
	})
}
