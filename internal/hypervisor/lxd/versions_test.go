package lxd_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

func wantUnsupported(t *testing.T, err error, text string) {
	t.Helper()
	if e := model.AsError(err); !errors.Is(err, model.ErrorOf(model.CodeUnsupported)) || !strings.Contains(e.Message, text) || e.Action == "" {
		t.Errorf("got error %v, want Unsupported with %q and an action", err, text)
	}
}

// LXD re-encodes user data, unless the vendor data has users and the user data has none.
func TestUserDataStaysJSON(t *testing.T) {
	for extension, want := range map[string]bool{"cloud_init_ssh_keys": true, "cloud_init": false} {
		s := newStub(t, "lxd 5.21", extension)
		if err := s.createNode(t); err != nil {
			t.Fatal(err)
		}
		text, _ := s.config()["cloud-init.vendor-data"].(string)
		var vendor struct{ Users []string }
		err := yaml.Unmarshal([]byte(text), &vendor)
		if got := strings.HasPrefix(text, "#cloud-config\n") && len(vendor.Users) > 0; err != nil || got != want {
			t.Errorf("%s: got vendor data %q, error %v; want users: %t", extension, text, err, want)
		}
	}
}

func TestZFS(t *testing.T) {
	zfs := object{"name": "default", "driver": "zfs"}
	host := func(version string, pools ...object) *stub {
		s := newStub(t, "lxd 5.21.7")
		s.environment["storage_supported_drivers"] = []object{{"Name": "dir", "Version": "1"}, {"Name": "zfs", "Version": version}}
		s.answers["GET /1.0/storage-pools"] = pools
		return s
	}
	old := host("2.1.5-1ubuntu6", zfs)
	old.expect(t, "ZFS", model.SeverityError, "overlayfs")
	wantUnsupported(t, old.createNode(t), "ZFS 2.1.5")
	if _, err := connect(t, old.target).Facts(t.Context()); err != nil {
		t.Errorf("got error %v, want a registered host to stay in service", err)
	}
	old.target.Metadata["isolation"] = "vm"
	old.expect(t, "ZFS", "", "")
	host("2.1.5", zfs, object{"name": "other", "driver": "btrfs"}).expect(t, "ZFS", model.SeverityWarning, "pool default")
	host("2.1.5", object{"name": "default", "driver": "zfs", "config": object{"volume.zfs.block_mode": "true"}}).expect(t, "ZFS", "", "")
	current := host("2.2.2-0ubuntu9", zfs)
	current.expect(t, "ZFS", model.SeverityOK, "rebuild older images")
	if err := current.createNode(t); err != nil {
		t.Error(err)
	}
}

func TestRemoteHostsAreRemindedOfBridgeFilter(t *testing.T) {
	for _, isolation := range []string{"container", "vm"} {
		s := newStub(t, "incus 6.0.4")
		s.target.Metadata["isolation"] = isolation
		s.expect(t, "kernel modules", model.SeverityWarning, "/etc/modules-load.d")
	}
}

func TestTrustRequests(t *testing.T) {
	for _, test := range []struct {
		release, extension, tokenType, path, field string
		refusesPasswords                           bool
	}{
		{"lxd 5.0.2", "certificate_token", "", "/1.0/certificates", "password", false},
		{"incus 6.0.4", "certificate_token", "", "/1.0/certificates", "trust_token", false},
		{"lxd 6.2", "explicit_trust_token", "", "/1.0/certificates", "trust_token", true},
		{"lxd 6.9", "explicit_trust_token", "Client certificate", "/1.0/auth/identities/tls", "trust_token", true},
	} {
		t.Run(test.release, func(t *testing.T) {
			s := newStub(t, test.release, test.extension)
			s.server["auth"] = "untrusted"
			token := lxdapi.TrustToken{ClientName: "pleiad", Fingerprint: s.target.Fingerprint, Secret: "right", Type: test.tokenType}
			right := token.String()
			s.answers["POST "+test.path] = func(body object) any {
				if body["password"] != nil && test.refusesPasswords {
					return refusal{http.StatusNotImplemented, "no passwords"}
				}
				if body[test.field] != right {
					return refusal{http.StatusForbidden, "the daemon's own reason"}
				}
				s.server["auth"] = "trusted"
				return nil
			}
			token.Secret = "wrong"
			s.target.Certificate, s.target.Key = newCertificate(t)
			s.target.Password = token.String()
			if e := connectFails(t, s.target, model.CodeHostUnauthorized); !strings.Contains(e.Message, "the daemon's own reason") {
				t.Errorf("got error %v, want the daemon's reason", e)
			}
			s.target.Password = right
			connect(t, s.target)
		})
	}
}

func TestSecureBootIsOff(t *testing.T) {
	for extension, want := range map[string][2]any{"instance_boot_mode": {"uefi-nosecureboot", nil}, "virtual-machines": {nil, "false"}} {
		s := newStub(t, "lxd 6", extension)
		s.target.Metadata["isolation"] = "vm"
		if err := s.createNode(t); err != nil {
			t.Fatal(err)
		}
		if got := [2]any{s.config()["boot.mode"], s.config()["security.secureboot"]}; got != want {
			t.Errorf("%s: got boot.mode and security.secureboot %v, want %v", extension, got, want)
		}
	}
}

func TestBridgeWithoutAddress(t *testing.T) {
	const check = "floating addresses"
	newStub(t, "incus 6.0.4").expect(t, check, "", "")
	newStub(t, "lxd 7.0").expect(t, check, "", "")
	s := newStub(t, "incus 7.0.1")
	s.expect(t, check, model.SeverityWarning, "br0")

	if err := s.createNode(t, model.VMNetwork{Network: "br0", IPAddress: "100.64.1.5", Filtered: true, Floating: []string{"100.64.1.9"}}); err != nil {
		t.Fatal(err)
	}
	s.answers["GET /1.0/instances"] = []object{}
	s.answers["PUT "+stubInstance+"/state"] = nil
	s.answers["PUT "+stubInstance] = refusal{http.StatusInternalServerError, "Failed to add route {Dst: 100.64.1.9/32 Gw: 100.64.1.5}: network is unreachable"}
	wantUnsupported(t, connect(t, s.target).StartVM(t.Context(), stubID), "Gw: 100.64.1.5")

	s.answers["GET /1.0/networks/br0/state"] = object{"addresses": []object{{"address": "100.64.1.1", "netmask": "24"}}}
	s.expect(t, check, "", "")
	s.target.Metadata["tunnel-interface"] = "br0"
	s.expect(t, check, model.SeverityWarning, "from another host")
}

func TestClusterIsRefused(t *testing.T) {
	s := newStub(t, "lxd 5.21.7")
	s.expect(t, "cluster", "", "")
	s.environment["server_clustered"] = true
	s.expect(t, "cluster", model.SeverityError, "not clustered")
	if facts, err := connect(t, s.target).Facts(t.Context()); err != nil || !strings.Contains(strings.Join(facts.Notes, "\n"), "member of a cluster") {
		t.Errorf("got notes %q, error %v; want a registered host to stay in service with a note", facts.Notes, err)
	}
}

func TestAppArmorByVersion(t *testing.T) {
	for want, releases := range map[model.Severity][]string{
		model.SeverityOK:      {"lxd 5.0.6", "lxd 5.21.5", "lxd 5.21.7", "lxd 6.6", "incus 6.0.6", "incus 6.19", "incus 7.0.0"},
		model.SeverityWarning: {"lxd 5.0.5", "lxd 5.20", "lxd 5.21.4", "lxd 6.5", "incus 6.0.5", "incus 6.18", "lxd git"},
	} {
		for _, release := range releases {
			newStub(t, release).expect(t, "AppArmor", want, "")
		}
	}
}

// The instance is incomplete, and the operation of an interrupted call is still completing it.
func TestCreateWaitsForOperation(t *testing.T) {
	for name, op := range map[string]object{
		"resources":         {"resources": object{"instances": []string{stubInstance}}},
		"renamed resources": {"resources": object{"instance": []string{stubInstance + "?project=default"}}},
		"metadata":          {"resources": object{"project": []string{"/1.0/projects/default"}}, "metadata": object{"entity_url": stubInstance}},
	} {
		s := newStub(t, "lxd 6.9")
		op["id"], op["class"], op["status_code"] = "op", "task", lxdapi.Running
		s.answers["GET /1.0/operations"] = object{"running": []object{op}}
		s.answers["GET "+stubInstance] = object{"name": "pleiad-" + stubID, "status_code": lxdapi.Stopped, "config": object{"user.pleiad.id": stubID}}
		s.answers["GET /1.0/operations/op/wait"] = func(object) any {
			s.config()["user.pleiad.made"] = "true"
			return object{"status_code": lxdapi.Success}
		}
		s.answers["DELETE "+stubInstance] = func(object) any {
			t.Errorf("%s: got a request to delete the instance, want the driver to wait", name)
			return nil
		}
		if err := s.createNode(t); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestMissingControllerInEitherWording(t *testing.T) {
	for _, start := range []string{"Couldn't", "Could not"} {
		s := newStub(t, "lxd 6.9")
		s.answers["GET /1.0/warnings"] = []object{{"type": start + " find the CGroup memory controller", "last_message": "no limits"}}
		s.expect(t, "control groups", model.SeverityWarning, "memory (no limits)")
	}
}

func TestRefusalHasTheDaemonsReason(t *testing.T) {
	s := newStub(t, "lxd 6.9")
	s.answers["GET /1.0/resources"] = refusal{http.StatusForbidden, "certificate is restricted"}
	if _, err := (lxd.Connector{}).Inspect(t.Context(), s.target); err == nil || !strings.Contains(err.Error(), "certificate is restricted") {
		t.Errorf("got error %v, want the daemon's reason", err)
	}
}

func TestTunnelsWithSmallerMTU(t *testing.T) {
	s := newStub(t, "lxd 6.9")
	s.target.Metadata["tunnel-interface"] = "br0"
	s.answers["POST /1.0/network-acls"] = nil
	s.answers["POST /1.0/networks"] = func(body object) any {
		if body["config"].(object)["bridge.mtu"] != "1400" {
			return refusal{http.StatusBadRequest, "Maximum MTU for a bridge with tunnels is 1400"}
		}
		s.answers["GET /1.0/networks/red"] = body
		return nil
	}
	d := connect(t, s.target).(hypervisor.Networks)
	for range 2 { // the stub refuses any update
		if err := d.EnsureNetwork(t.Context(), hypervisor.NetworkSpec{Name: "red", Owner: "here"}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTokenWithTakenName(t *testing.T) {
	s := newStub(t, "lxd 6.9", "explicit_trust_token")
	s.server["auth"] = "untrusted"
	s.answers["POST /1.0/certificates"] = refusal{http.StatusConflict, "Certificate already exists"}
	s.target.Certificate, s.target.Key = newCertificate(t)
	s.target.Password = lxdapi.TrustToken{ClientName: "pleiad", Secret: "right"}.String()
	if e := connectFails(t, s.target, model.CodeHostUnauthorized); !strings.Contains(e.Action, "trust list") {
		t.Errorf("got action %q, want the advice to use another name", e.Action)
	}
}
