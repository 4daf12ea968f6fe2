package webhook

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// CheckProxyHosts validates the names that the proxy may resolve, and returns them in their usual form.
func CheckProxyHosts(texts []string) (names []string, _ error) {
	for i, text := range texts {
		name, err := input.Domain(text)
		if err != nil {
			return nil, model.Errorf(model.CodeInvalidEntity, "webhookProxyHosts[%d] %v", i, err)
		}
		names = append(names, name)
	}
	return names, nil
}

// ProxyResolves reports whether operators have listed a host among those that go to the proxy by name.
func ProxyResolves(host string, names []string) bool {
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	return slices.ContainsFunc(names, func(name string) bool {
		domain, wildcard := strings.CutPrefix(name, "*")
		return host == name || wildcard && strings.HasSuffix(host, domain)
	})
}
