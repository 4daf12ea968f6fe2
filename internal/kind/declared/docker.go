package declared

import (
	"encoding/json"
	"net/netip"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// authFiles returns the passwords of registries in the format of Docker's config.json, if a role needs them.
func authFiles(r *role, v *kind.View) []plan.File {
	path := r.kind.spec.Egress.AuthFile
	if path == "" || r.Workload != model.WorkloadContainers {
		return nil
	}
	auths := map[string]map[string]string{}
	for _, a := range v.Outbound().RegistryAccounts() {
		if a.Host == model.DockerHub {
			a.Host = "https://" + model.DockerHubIndex + "/v1/" // Docker's clients look for this name
		}
		auths[a.Host] = map[string]string{"auth": a.Encoded()}
	}
	content, _ := json.Marshal(map[string]any{"auths": auths}) // it has only strings
	return []plan.File{{Path: path, Mode: "0600", Content: content}}
}

// DockerRanges returns the two halves of the node's range for bridges, or nothing if its subnet had none. A
// scheduler with a bridge of its own can take the second.
func (n nodeFacts) DockerRanges() []string {
	whole, err := netip.ParsePrefix(n.dockerCIDR)
	if err != nil {
		return nil
	}
	bits, upper := whole.Bits(), whole.Addr().As4()
	upper[bits/8] |= 0x80 >> (bits % 8)
	return []string{netip.PrefixFrom(whole.Addr(), bits+1).String(), netip.PrefixFrom(netip.AddrFrom4(upper), bits+1).String()}
}
