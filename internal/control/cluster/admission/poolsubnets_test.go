package admission

import (
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestOwnMachinesNeedNoGatewayForAPool(t *testing.T) {
	subnet := func(name, portGroup, cidr string) *model.Subnet {
		return &model.Subnet{Meta: model.Meta{Name: name}, PortGroups: model.PortGroups{Names: []string{portGroup}}, CIDR: cidr}
	}
	r := &Request{subnet: subnet("first", "203.0.113.0/24", "203.0.113.0/24")}

	for portGroup, want := range map[string]string{"198.51.100.0/24": "", "br0": "second has no gateway"} {
		if got := whyApart(r, subnet("second", portGroup, "198.51.100.0/24")); got != want {
			t.Errorf("%s: got %q, want %q", portGroup, got, want)
		}
	}
}
