package nouns

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/model"
)

// EgressColumns returns the columns that show outbound access.
func EgressColumns[T any](egress func(T) types.Egress) []kit.Column[T] {
	return []kit.Column[T]{
		{"Trusted", func(v T) string { return trustText(egress(v).TrustBundle) }},
		{"Proxy", func(v T) string { return proxyText(egress(v).Proxy) }},
		{"Mirrors", func(v T) string { return mirrorsText(egress(v).RegistryMirrors) }},
	}
}

// trustText describes certificates, with the date by which each must be replaced.
func trustText(bundle string) string {
	certificates, err := model.ParseTrustBundle(bundle)
	if err != nil {
		return err.Error()
	}
	lines := make([]string, len(certificates))
	for i, c := range certificates {
		sum := sha256.Sum256(c.Raw)
		lines[i] = fmt.Sprintf("%s, expires %s, SHA-256 %s", c.Subject, c.NotAfter.UTC().Format(time.DateOnly), hex.EncodeToString(sum[:]))
	}
	return strings.Join(lines, "\n")
}

func proxyText(p types.Proxy) string {
	var lines []string
	for _, set := range []struct{ what, value string }{
		{"HTTP: ", p.HTTPProxy}, {"HTTPS: ", p.HTTPSProxy}, {"not used for: ", strings.Join(p.NoProxy, ",")},
	} {
		if set.value != "" {
			lines = append(lines, set.what+set.value)
		}
	}
	return strings.Join(lines, "\n")
}

func mirrorsText(mirrors []types.RegistryMirror) string {
	lines := make([]string, len(mirrors))
	for i, m := range mirrors {
		lines[i] = m.Registry + ": " + strings.Join(m.Endpoints, ", ")
	}
	return strings.Join(lines, "\n")
}
