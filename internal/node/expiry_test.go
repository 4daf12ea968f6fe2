package node

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// The controllers may be away for longer than the certificate lasts.
func TestCertificateExpiresWhileRunning(t *testing.T) {
	inWorld(t, func(w *world) {
		w.ctl.certLife = 10 * time.Minute
		w.start()
		w.ctl.await(anyReport)
		w.ctl.do(func() { w.ctl.down = true })
		<-time.After(20 * time.Minute)
		w.ctl.do(func() { w.ctl.down = false })
		p := w.plan(command("a", "one"))
		w.ctl.give(p)
		w.ctl.await(allDone(p))
		saved := must(os.ReadFile(filepath.Join(w.root, stateDir, fileCert)))(t)
		if end := must(parseCertificates(string(saved)))(t)[0].NotAfter; !end.After(time.Now()) {
			t.Errorf("got a saved certificate that ends at %s, want a new one", end)
		}
	})
}
