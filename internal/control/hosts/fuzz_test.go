package hosts

import (
	"net"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// An accepted address names a single host and is safe to use in a URL.
func FuzzHostAddress(f *testing.F) {
	for _, s := range []string{
		"h1", "h1:8443", "100.64.0.1", "100.64.0.1:8443", "fd00::1", "[fd00::1]:8443", "unix:/var/lib/lxd/unix.socket", "unix:x",
		"", ":", "a:b:c", "h1:", "-", "[::1", "a@b", "a/b", "a?b", "fe80::1%eth0", "::% ", "h1:99999", strings.Repeat("a", 254),
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, address string) {
		err := checkAddress(address)
		if err != nil {
			if e := model.AsError(err); e.Code != model.CodeInvalidEntity || !strings.HasPrefix(e.Message, "address ") || len(e.Message) > 1000 {
				t.Errorf("got %v, want a short InvalidEntity error that names the address field", err)
			}
			return
		}
		if path, ok := strings.CutPrefix(address, "unix:"); ok {
			if strings.ContainsRune(path, 0) {
				t.Errorf("socket %q was accepted, want an error", address)
			}
			return
		}
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			host, port = address, "443"
		}
		if strings.ContainsAny(host, "/?#@ \r\n\x00") || host == "" {
			t.Errorf("host %q was accepted, want an error", host)
		}
		if n, err := net.LookupPort("tcp", port); err != nil || port == "" || n == 0 {
			t.Errorf("port %q was accepted, want an error", port)
		}
	})
}
