package egress

import (
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// proxyPasswordFile overrides the variables in a unit, which systemd shows to every user.
const proxyPasswordFile = "/etc/pleiad-proxy.env"

// needsPasswords reports whether any of the runtime's units must sign in somewhere. Shells never get a password.
func (r Runtime) needsPasswords(v kind.View) bool {
	atRegistries := len(v.Outbound().RegistryAccounts())
	atProxy, hasUnits := len(v.Accounts) > atRegistries, r.Unit != "" || len(r.Services) > 0
	return atProxy && hasUnits || atRegistries > 0 && r.RegistryFiles != nil
}

// hadPasswords reports whether a node has the files, which must be overwritten when the last password is removed.
func hadPasswords(n *nodestate.State) bool { return n.ToldFile(StepFiles, proxyPasswordFile) != nil }

func (r Runtime) passwordFiles(v kind.View) []plan.File {
	proxy, content := v.Outbound().SignedInProxy(), "# Written by Pleiad: the proxy with its password.\n"
	for _, set := range []struct{ name, url string }{{"HTTP_PROXY", proxy.HTTPProxy}, {"HTTPS_PROXY", proxy.HTTPSProxy}} {
		if set.url != "" {
			content += set.name + "=" + set.url + "\n" + strings.ToLower(set.name) + "=" + set.url + "\n"
		}
	}
	files := []plan.File{{Path: proxyPasswordFile, Mode: "0600", Content: []byte(content)}}
	if r.RegistryFiles != nil {
		files = append(files, r.RegistryFiles(v.Outbound().RegistryAccounts())...)
	}
	return files
}
