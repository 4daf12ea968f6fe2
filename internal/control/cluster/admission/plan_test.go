package admission

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestRangesMustNotContainDNSServers(t *testing.T) {
	cl := &model.Cluster{PodCIDR: "10.244.0.0/16", ServiceCIDR: "10.96.0.0/12"}
	for server, want := range map[string]string{"10.0.0.2": "<nil>", "10.244.0.2": "podCidr", "10.100.0.2": "serviceCidr"} {
		err := checkRanges(cl, &model.Subnet{CIDR: "100.64.0.0/24", DNS: []string{server}})
		if got := fmt.Sprint(err); !strings.Contains(got, want) {
			t.Errorf("DNS server %s: got %s, want %s in it", server, got, want)
		}
	}
}

// The ranges of pods and services must not overlap with the subnet.
func TestCheckRanges(t *testing.T) {
	subnet := &model.Subnet{CIDR: "100.64.10.0/24"}
	for _, c := range []struct {
		pods, services string
		ok             bool
	}{
		{"10.244.0.0/16", "10.96.0.0/12", true},
		{"", "", true},
		{"100.64.0.0/10", "", false},
		{"", "100.64.10.9/32", false},
		{"10.96.0.0/16", "10.96.0.0/12", false},
		{"10.244.0.0", "", false},
	} {
		err := checkRanges(&model.Cluster{PodCIDR: c.pods, ServiceCIDR: c.services}, subnet)
		if (err == nil) != c.ok {
			t.Errorf("pods %q and services %q: got error %v, want success %v", c.pods, c.services, err, c.ok)
		}
	}
}
