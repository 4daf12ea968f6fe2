package host

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
)

// file is a file that a node gets before its first boot, or a symbolic link if target is set.
type file struct {
	name, content, target string
	secret                bool
}

const units = "etc/systemd/system/"

// machinesUnits manage the network, the devices and the console, which belong to the machine.
var machinesUnits = []string{
	"systemd-networkd.service", "systemd-networkd.socket", "systemd-udevd.service", "systemd-udevd-control.socket",
	"systemd-udevd-kernel.socket", "systemd-udev-trigger.service", "console-getty.service",
}

// dnsUnit does what systemd-networkd does in other nodes. A cluster's own DNS settings are in the file that it reads.
const dnsUnit = `[Unit]
Description=Give the resolver its servers
Requires=systemd-resolved.service
After=systemd-resolved.service
Before=network.target

[Service]
Type=oneshot
RemainAfterExit=yes
Environment="DNS=%[2]s"
EnvironmentFile=-/etc/systemd/network/05-pleiad-0.network.d/dns.conf
ExecStart=resolvectl dns %[1]s $DNS
ExecStart=resolvectl domain %[1]s $Domains
`

// nodeFiles returns what makes an image this node, on this machine.
func nodeFiles(spec hypervisor.VMSpec, n *node, s link.Status) ([]file, error) {
	dns := spec.Networks[0].DNS
	if len(dns) == 0 {
		dns = s.DNS
	}
	files := []file{
		{name: "etc/pleiad/user-data", content: string(spec.UserData), secret: true},
		{name: "etc/hosts", content: fmt.Sprintf("127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n%s %s\n", n.address(), spec.Name)},
		// The scripts of kinds look for the address here.
		{name: "etc/systemd/network/05-pleiad-0.network", content: fmt.Sprintf("[Network]\nAddress=%s\n", n.Interface.Address)},
		{name: units + "pleiad-machine-dns.service", content: fmt.Sprintf(dnsUnit, n.Interface.Name, strings.Join(dns, " "))},
		{name: units + "multi-user.target.wants/pleiad-machine-dns.service", target: "../pleiad-machine-dns.service"},
	}
	for _, unit := range machinesUnits {
		files = append(files, file{name: units + unit, target: os.DevNull})
	}
	if s.OwnKernel {
		files = append(files, file{name: "etc/pleiad/own-kernel"})
	}
	if s.StubResolver {
		files = append(files, file{name: "etc/systemd/resolved.conf.d/90-machine.conf", content: "[Resolve]\nDNSStubListener=no\n"})
	}
	b, err := bootstrap.ParseUserData(spec.UserData)
	if errors.Is(err, bootstrap.ErrNotOurs) {
		return files, nil
	}
	if err != nil {
		return nil, err
	}
	b.Network = nil // or the agent would change the machine's addresses and routes
	document, err := json.Marshal(b)
	return append(files, file{name: bootstrap.Path[1:], content: string(document), secret: true}), err
}

// writeFiles follows none of the image's links out of dir.
func writeFiles(dir string, files []file) (err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, root.Close()) }()
	for _, f := range files {
		if err := errors.Join(root.MkdirAll(path.Dir(f.name), 0o755), root.RemoveAll(f.name)); err != nil {
			return err
		}
		if err := f.write(root); err != nil {
			return err
		}
	}
	return nil
}

func (f file) write(root *os.Root) error {
	if f.target != "" {
		return root.Symlink(f.target, f.name)
	}
	mode := fs.FileMode(0o644)
	if f.secret {
		mode = 0o600
	}
	return root.WriteFile(f.name, []byte(f.content), mode)
}
