package webhook_test

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/rules/webhook"
)

func TestProxyHosts(t *testing.T) {
	names, err := webhook.CheckProxyHosts([]string{" https://Hooks.Example.com/", ".example.org", "*.example.net."})
	if err != nil {
		t.Fatal(err)
	}
	for host, want := range map[string]bool{
		"HOOKS.example.com.": true, "a.b.example.org": true, "a.example.net": true,
		"a.hooks.example.com": false, "badexample.org": false, "example.org": false, "a.example.org.test": false,
	} {
		if got := webhook.ProxyResolves(host, names); got != want {
			t.Errorf("%s: got %t, want %t", host, got, want)
		}
	}
	for _, text := range []string{"", "*", "*.com", "localhost", "10.0.0.1", "*.0.1", "example.com:443", "https://example.com/hunter2"} {
		if _, err := webhook.CheckProxyHosts([]string{text}); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want an error without the text", text, err)
		}
	}
}
