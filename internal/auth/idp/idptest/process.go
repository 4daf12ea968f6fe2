package idptest

import (
	"crypto/rand"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
)

// ownAddress returns a random loopback address for a server that cannot pick a free port. Below the
// range of ephemeral ports, nothing competes with it there.
func ownAddress() netip.Addr {
	ip := [4]byte{127}
	_, _ = rand.Read(ip[1:]) // it never fails
	ip[1], ip[3] = ip[1]|1, ip[3]&^1
	return netip.AddrFrom4(ip)
}

// writeCertificate writes server.crt, server.key and ca.crt, and returns the CA.
func writeCertificate(t testing.TB, dir string, address netip.Addr) string {
	ca, err := pki.NewAuthority("corp", time.Hour, time.Now(), rand.Reader)
	check(t, err)
	pair, err := ca.Issue(pki.Leaf{CommonName: "provider", IPs: []netip.Addr{address}, Server: true}, time.Now(), rand.Reader)
	check(t, err)
	for name, content := range map[string][]byte{"server.crt": pair.Certificate, "server.key": pair.Key, "ca.crt": ca.Certificate()} {
		check(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	return string(ca.Certificate())
}

// serve starts a command that has the test's context, and waits until probe succeeds. Servers report
// their start before they listen.
func serve(t testing.TB, cmd *exec.Cmd, probe func() error) {
	output := t.Output()
	cmd.Stdout, cmd.Stderr = output, output
	check(t, cmd.Start())
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		_ = cmd.Wait()
	}()
	t.Cleanup(func() { <-exited })
	deadline := time.After(2 * time.Minute)
	for err := probe(); err != nil; err = probe() {
		select {
		case <-exited:
			t.Fatalf("%s has exited", cmd)
		case <-deadline:
			t.Fatalf("%s does not answer: %v", cmd, err)
		case <-time.After(10 * time.Millisecond):
		}
	}
}
