package server

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// saveFile writes a file in a directory of its own, and returns its path.
func saveFile(t *testing.T, name string, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	check(t, os.WriteFile(path, content, 0o600))
	return path
}

// TestInputAsPeopleBringIt sends files and words through the command line to a real server.
func TestInputAsPeopleBringIt(t *testing.T) {
	w := newTeam(t)
	for _, address := range []string{"second", "third"} {
		w.fleet.AddHost(address, sim.DefaultFacts(64, 1<<40, 1<<50))
	}
	run := func(name string, steps func(t *testing.T, admin *person)) {
		t.Run(name, func(t *testing.T) { steps(t, &person{t: t, env: w.admin.env}) })
	}

	const marked = "\ufeff" + idptest.Password + "\r\n"
	wide, err := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(marked)))
	check(t, err)
	for user, content := range map[string][]byte{"bom": []byte(marked), "utf16": wide} {
		run("password file in "+user, func(t *testing.T, admin *person) {
			admin.does("user create "+user+" --password-file "+saveFile(t, "password", content), "")
			w.person(t).does("target login -u "+user, "")
		})
	}
	run("control character in a login name", func(t *testing.T, admin *person) {
		w.person(t).cannot("target login -u ada\x7f", "LoginFailed")
		admin.does("audit list -o yaml", `(?i)ada\\x7f`)
	})
	run("zone of a host file in capitals", func(t *testing.T, admin *person) {
		admin.does("zone create -n north", "")
		hosts := saveFile(t, "hosts.yml", []byte("hosts: [{address_ranges: second, driver: sim, availability_zone: NORTH}]"))
		admin.does("system add-hosts "+hosts, "")
		if got := admin.does("zone list", ""); strings.Contains(got, "NORTH") {
			t.Errorf("got %s, want only the zone north", got)
		}
	})
	run("driver in capitals", func(_ *testing.T, admin *person) {
		admin.does("-n host create --address third --driver SIM", "")
	})
	run("replication in lower case", func(t *testing.T, admin *person) {
		admin.does("-n image create -i on_demand "+saveFile(t, "lazy", archivetest.Kubernetes(t, []byte("lazy"))), "")
		admin.does("image show lazy", "ON_DEMAND")
	})
	run("file name that is not a valid name", func(t *testing.T, admin *person) {
		admin.does("-n image create "+saveFile(t, "cloud(1).img", archivetest.Kubernetes(t, []byte("cloud"))), "")
		admin.does("image show cloud-1.img", "")
	})
	run("format of an image", func(_ *testing.T, admin *person) {
		admin.does("image show node", "Format: +lxd-squashfs")
	})
}
