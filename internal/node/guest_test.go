package node

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudinit"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

var plainVM = hypervisor.VMSpec{ID: "vm1", Name: "box", Networks: []model.VMNetwork{
	{MACAddress: "00:16:3e:00:00:01", IPAddress: "100.64.10.5", Prefix: 24, Gateway: "100.64.10.1", DNS: []string{"100.64.10.1"}},
	{MACAddress: "00:16:3e:00:00:02"},
}}

// largeUserData is longer than the output that the agent keeps of other programs.
func largeUserData(t *testing.T) []byte {
	return must(bootstrap.UserData(bootstrap.Bootstrap{
		NodeID: "n1", Hostname: "h", Token: strings.Repeat("t", plan.MaxOutput),
		ControllerURLs: []string{"https://c"}, CAFingerprint: strings.Repeat("0f", 32),
	}))(t)
}

func gzipBase64(t testing.TB, data []byte) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	if _, err := z.Write(data); errors.Join(err, z.Close()) != nil {
		t.Fatal("cannot compress")
	}
	return base64.StdEncoding.EncodeToString(b.Bytes())
}

// rpctool is a Runner whose vmware-rpctool prints the files in a directory.
type rpctool string

func (dir rpctool) Run(ctx context.Context, c Cmd) (Output, error) {
	c.Argv = []string{"cat", filepath.Join(string(dir), strings.TrimPrefix(c.Argv[1], "info-get guestinfo."))}
	return processes{}.Run(ctx, c)
}

func TestGuestinfo(t *testing.T) {
	data := largeUserData(t)
	for name, tt := range map[string]struct {
		variables map[string]string
		node, err string
	}{
		"nothing":          {err: "guestinfo: no bootstrap document"},
		"compressed":       {variables: map[string]string{"userdata": gzipBase64(t, data), "userdata.encoding": "gzip+base64"}, node: "n1"},
		"base64":           {variables: map[string]string{"userdata": base64.StdEncoding.EncodeToString(data), "userdata.encoding": "base64"}, node: "n1"},
		"not encoded":      {variables: map[string]string{"userdata": string(data)}, node: "n1"},
		"unknown encoding": {variables: map[string]string{"userdata": "x", "userdata.encoding": "rot13"}, err: "rot13"},
		"too large":        {variables: map[string]string{"userdata": gzipBase64(t, make([]byte, 1<<20)), "userdata.encoding": "gz+b64"}, err: "larger than"},
		"plain VM":         {variables: map[string]string{"metadata": string(cloudinit.MetaData(plainVM))}, err: "not a cluster node"},
	} {
		dir := t.TempDir()
		for variable, value := range tt.variables {
			must(writeFile(filepath.Join(dir, variable), []byte(value+"\n"), 0o600))(t)
		}
		b, _, err := ask(t.Context(), sources(dir, rpctool(dir)))
		if b.NodeID != tt.node || !strings.Contains(errText(err), tt.err) {
			t.Errorf("%s: got node %q, error %v; want %q, %q", name, b.NodeID, err, tt.node, tt.err)
		}
	}
}

// insertSeed returns a root directory with a seed that has one file.
func insertSeed(t *testing.T, file string, content []byte) string {
	root := t.TempDir()
	must(writeFile(filepath.Join(root, seeds[1].device), nil, 0o600))(t)
	must(writeFile(filepath.Join(root, seedDir, file), content, 0o600))(t)
	return root
}

func TestSeed(t *testing.T) {
	p := &programs{}
	b, from, err := ask(t.Context(), sources(insertSeed(t, userDataFile, largeUserData(t)), p))
	if err != nil || b.NodeID != "n1" || from != seeds[1].device {
		t.Errorf("got node %q from %s, error %v; want n1 from the seed", b.NodeID, from, err)
	}
	if p.count("mount ") != 1 || p.count("umount ") != 1 {
		t.Errorf("got commands %q, want one mount and one umount", p.all())
	}
}

func TestConfigDrive(t *testing.T) {
	root := t.TempDir()
	must(writeFile(filepath.Join(root, "/dev/disk/by-label/config-2"), nil, 0o600))(t)
	if _, _, err := ask(t.Context(), sources(root, &programs{})); !errors.Is(err, errAbsent) {
		t.Errorf("got error %v for a drive without user data, want %v", err, errAbsent)
	}
	must(writeFile(filepath.Join(root, seedDir, "openstack/latest/user_data"), largeUserData(t), 0o600))(t)
	if b, _, err := ask(t.Context(), sources(root, &programs{})); err != nil || b.NodeID != "n1" {
		t.Errorf("got node %q, error %v; want n1", b.NodeID, err)
	}
}

func TestPlainVMWithLateNetworkCards(t *testing.T) {
	for _, hasCloudInit := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			root, p, start := insertSeed(t, metaDataFile, cloudinit.MetaData(plainVM)), &programs{}, time.Now()
			want := 1
			if hasCloudInit {
				must(writeFile(filepath.Join(root, "/usr/bin/cloud-init"), nil, 0o755))(t)
				want = 0
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			err := Run(ctx, Options{Root: root, Runner: p, Log: quiet(), links: func() ([]link, error) {
				if time.Since(start) < linkTimeout/2 {
					return nil, nil
				}
				return []link{{name: "eth1", mac: plainVM.Networks[0].MACAddress}}, nil // the other never appears
			}})
			if got := p.count("ip address replace 100.64.10.5/24 broadcast + dev eth1"); err != nil || got != want {
				t.Errorf("cloud-init %v: set the address %d times, error %v; want %d", hasCloudInit, got, err, want)
			}
			if name, _ := os.ReadFile(filepath.Join(root, "/etc/hostname")); (string(name) == "box\n") == hasCloudInit {
				t.Errorf("cloud-init %v: got host name %q, want box only without cloud-init", hasCloudInit, name)
			}
			if got := p.count("mount "); got > 12 {
				t.Errorf("read the seed %d times in an hour, want at most 12", got)
			}
		})
	}
}

func TestParseMetaData(t *testing.T) {
	for name, files := range map[string][2][]byte{
		"one document": {cloudinit.MetaData(plainVM)},
		"LXD":          {[]byte("instance-id: x\nlocal-hostname: lxd-name\nlocal-hostname: box\n"), cloudinit.NetworkConfig(plainVM)},
	} {
		got, err := parseMetaData(files[0], files[1])
		if err != nil || got.Hostname != plainVM.Name || !reflect.DeepEqual(got.Network, plainVM.Networks) {
			t.Errorf("%s: got %+v, error %v; want the name and networks of %+v", name, got, err, plainVM)
		}
	}
}

func TestDefaultRoute(t *testing.T) {
	routed, dhcp, isolated := plainVM.Networks[0], plainVM.Networks[1], model.VMNetwork{IPAddress: "100.64.11.5"}
	for want, nics := range map[int][]model.VMNetwork{
		-1: {isolated}, 0: {routed, routed}, 1: {isolated, dhcp, dhcp}, 2: {dhcp, isolated, routed},
	} {
		if got := defaultRoute(nics); got != want {
			t.Errorf("%+v: got %d, want %d", nics, got, want)
		}
	}
}

// FuzzMetaData checks that guestinfo can neither exhaust memory nor inject lines into the
// network configuration.
func FuzzMetaData(f *testing.F) {
	f.Add(string(cloudinit.MetaData(plainVM)), "")
	f.Add(gzipBase64(f, cloudinit.MetaData(plainVM)), "gzip+base64")
	f.Add(`{"local-hostname":"a","network":{"ethernets":{"e":{"nameservers":{"addresses":["::1\nDHCP=yes"]}}}}}`, "")
	f.Fuzz(func(t *testing.T, value, encoding string) {
		data, _ := decodeGuestinfo(value, encoding)
		if len(data) > bootstrap.MaxSize+1 {
			t.Errorf("decoded %d bytes, want at most %d", len(data), bootstrap.MaxSize+1)
		}
		b, err := parseMetaData(data, nil)
		if err != nil {
			return
		}
		values := b.Hostname
		for _, n := range b.Network {
			values += n.MACAddress + n.IPAddress + n.Gateway + strings.Join(n.DNS, "")
		}
		if strings.ContainsAny(values, " \n") {
			t.Errorf("accepted %+v, which contains white space", b)
		}
	})
}
