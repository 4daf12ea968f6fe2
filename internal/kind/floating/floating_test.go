package floating

import (
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

var (
	node = kind.Node{VM: &model.VM{Meta: model.Meta{ID: "id-a", Name: "demo-a"},
		Networks: []model.VMNetwork{{IPAddress: "10.0.0.1"}}}}
	endpoint = netip.MustParseAddr("10.0.0.9")
	subnet   = &model.Subnet{CIDR: "10.0.0.0/20"}
	peers    = []netip.Addr{netip.MustParseAddr("10.0.0.2"), netip.MustParseAddr("10.0.0.3")}
)

const check = "#!/bin/sh\nexit 0\n"

// held returns the configuration, the modes of the files and the ids of the steps.
func held(t *testing.T, steps []plan.Step) (config string, mode map[string]string, ids []string) {
	t.Helper()
	mode = map[string]string{}
	if err := (plan.Plan{NodeID: "id-a", Steps: steps}).Validate(); err != nil {
		t.Fatal(err)
	}
	for _, s := range steps {
		ids = append(ids, s.ID)
		for _, f := range s.Files {
			mode[f.Path] = f.Mode
			if f.Path == ConfigFile {
				config = string(f.Content)
			}
			if f.Path == CheckFile && string(f.Content) != check {
				t.Errorf("got check %q, want %q", f.Content, check)
			}
		}
	}
	return config, mode, ids
}

// section returns the words between the braces of a section of keepalived's configuration.
func section(t *testing.T, config, name string) []string {
	t.Helper()
	_, after, found := strings.Cut(config, name+" {")
	inside, _, closed := strings.Cut(after, "}")
	if !found || !closed || strings.Count(config, "{") != strings.Count(config, "}") {
		t.Fatalf("no section %s in\n%s", name, config)
	}
	return strings.Fields(inside)
}

func TestHold(t *testing.T) {
	config, mode, ids := held(t, Hold(node, endpoint, subnet, peers, check))
	if want := []string{"endpoint", "keepalived"}; !slices.Equal(ids, want) {
		t.Errorf("got steps %v, want %v", ids, want)
	}
	if want := map[string]string{CheckFile: "0700", ConfigFile: "0644"}; !reflect.DeepEqual(mode, want) {
		t.Errorf("got files %v, want %v", mode, want) // keepalived does not run scripts that other users can write
	}
	if got := section(t, config, "unicast_peer"); !slices.Equal(got, []string{"10.0.0.2", "10.0.0.3"}) {
		t.Errorf("got peers %v", got)
	}
	if got := section(t, config, "virtual_ipaddress"); !slices.Equal(got, []string{"10.0.0.9/20", "dev", "INTERFACE"}) {
		t.Errorf("got address %v", got)
	}
	if got := section(t, config, "track_script"); !slices.Equal(got, []string{"api"}) {
		t.Errorf("got checks %v", got)
	}
	for _, line := range []string{"unicast_src_ip 10.0.0.1", "router_id demo-a", "nopreempt", "check_unicast_src", "script " + CheckFile} {
		if !strings.Contains(config, line+"\n") {
			t.Errorf("want %q in\n%s", line, config)
		}
	}
}

// A node without peers must not use multicast, and must hold the address whatever the check
// returns.
func TestHoldWithoutPeers(t *testing.T) {
	config, _, _ := held(t, Hold(node, endpoint, subnet, nil, check))
	if got := section(t, config, "unicast_peer"); !slices.Equal(got, []string{"10.0.0.9"}) {
		t.Errorf("got peers %v", got)
	}
	if strings.Contains(config, "track_script") {
		t.Errorf("a node without peers has a check in\n%s", config)
	}
	// Without a subnet, the address has a /32 prefix.
	config, _, _ = held(t, Hold(node, endpoint, nil, nil, check))
	if got := section(t, config, "virtual_ipaddress")[0]; got != "10.0.0.9/32" {
		t.Errorf("got address %s, want 10.0.0.9/32", got)
	}
}

// keepalived must be reloaded when its configuration or the check changes.
func TestHoldRunsAgainOnChange(t *testing.T) {
	hash := func(steps []plan.Step) string { return steps[1].Hash() }
	before := hash(Hold(node, endpoint, subnet, peers, check))
	if again := hash(Hold(node, endpoint, subnet, peers, check)); again != before {
		t.Error("the step's hash changed without a change")
	}
	for name, steps := range map[string][]plan.Step{
		"peers":    Hold(node, endpoint, subnet, peers[:1], check),
		"check":    Hold(node, endpoint, subnet, peers, check+"\n"),
		"endpoint": Hold(node, peers[0], subnet, peers, check),
	} {
		if hash(steps) == before {
			t.Errorf("changing the %s does not change the step's hash", name)
		}
	}
}

func TestRelease(t *testing.T) {
	s := Release()
	if _, _, ids := held(t, []plan.Step{s}); ids[0] != StepRelease {
		t.Errorf("got steps %v", ids)
	}
	if got := strings.Join(s.Command.Argv, " "); got != "systemctl disable --now keepalived.service" {
		t.Errorf("got command %s", got)
	}
}

func TestRoutedNodeHasNoPeers(t *testing.T) {
	routed := kind.Node{VM: &model.VM{Networks: []model.VMNetwork{{IPAddress: "10.0.0.1", Routed: true}}}}
	config, _, _ := held(t, Hold(routed, endpoint, subnet, peers, check))
	for name, want := range map[string]string{"unicast_peer": "10.0.0.9", "virtual_ipaddress": "10.0.0.9/32 dev INTERFACE", "track_script": "api"} {
		if got := strings.Join(section(t, config, name), " "); got != want {
			t.Errorf("got %s %q, want %q", name, got, want)
		}
	}
}

func TestHolderAmongFiveRepeatsItsAnnouncement(t *testing.T) {
	four := append(slices.Clone(peers), netip.MustParseAddr("10.0.0.4"), netip.MustParseAddr("10.0.0.5"))
	for count, want := range map[int]bool{0: false, 2: false, 4: true} {
		config, _, _ := held(t, Hold(node, endpoint, subnet, four[:count], check))
		if got := strings.Contains(config, "garp_master_refresh"); got != want {
			t.Errorf("%d peers: got repeated announcements: %t, want %t", count, got, want)
		}
	}
}
