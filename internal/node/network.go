package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const (
	networkDir = "/etc/systemd/network"
	// networkPrefix sorts our files before those of the image and cloud-init: systemd-networkd
	// uses the first file that matches an interface.
	networkPrefix = "05-pleiad-"
	ipTimeout     = 5 * time.Second
	// reloadTries is the number of attempts, one every half second, to reach systemd-networkd. On
	// a slow machine it may still be starting.
	reloadTries = 120
	// linkTimeout limits the wait for network cards. systemd-networkd configures those that
	// appear even later.
	linkTimeout = 30 * time.Second
)

// network sets the machine's host name and addresses. The configuration files make them
// permanent. Static addresses are also set immediately, because systemd-networkd may not be
// running yet; it applies the same settings later.
type network struct {
	root   string
	runner Runner
	links  func() ([]link, error)
	log    *slog.Logger
}

// configure applies the network settings, and reports whether systemd-networkd must reload
// its files. It only logs errors from setting an address immediately, as the files have the
// same effect later.
func (n *network) configure(ctx context.Context, b bootstrap.Bootstrap) (reload bool, err error) {
	start := time.Now()
	if err := n.setHostname(b); err != nil {
		return false, err
	}
	routed := defaultRoute(b.Network)
	for i, w := range b.Network {
		if i != routed {
			w.Gateway = ""
		}
		path := filepath.Join(n.root, networkDir, networkPrefix+strconv.Itoa(i)+".network")
		changed, err := writeFile(path, []byte(networkFile(w, i == routed)), 0o644)
		if err != nil {
			return false, err
		}
		reload = reload || changed
		if w.IPAddress != "" {
			if err := n.setAddress(ctx, w); err != nil {
				n.log.Warn("cannot set an address immediately; leaving it to systemd-networkd", "address", w.IPAddress, "error", err)
			}
		}
	}
	n.log.Info("configured the network", "took", time.Since(start).Round(time.Millisecond))
	return reload, nil
}

// defaultRoute returns the index of the interface that gets the default route: the first with a
// gateway, or else the first that uses DHCP. It returns -1 if there is none.
func defaultRoute(nics []model.VMNetwork) int {
	if i := slices.IndexFunc(nics, func(w model.VMNetwork) bool { return w.Gateway != "" }); i >= 0 {
		return i
	}
	return slices.IndexFunc(nics, func(w model.VMNetwork) bool { return w.IPAddress == "" })
}

// awaitLinks waits for the network cards, whose drivers a VM may load after the agent has started.
func (n *network) awaitLinks(ctx context.Context, nics []model.VMNetwork) {
	ctx, cancel := context.WithTimeout(ctx, linkTimeout)
	defer cancel()
	for _, w := range nics {
		for _, err := n.nic(w); err != nil; _, err = n.nic(w) {
			if !retry.Pause(ctx, 100*time.Millisecond) {
				return
			}
		}
	}
}

// configurePlain configures a VM that is not a node, unless it has cloud-init to do that.
func (n *network) configurePlain(ctx context.Context, machine bootstrap.Bootstrap) error {
	n.log.Info("this VM is not a cluster node", "hostname", machine.Hostname)
	if _, err := os.Stat(filepath.Join(n.root, "/usr/bin/cloud-init")); err == nil {
		return nil
	}
	n.awaitLinks(ctx, machine.Network)
	reload, err := n.configure(ctx, machine)
	if reload {
		n.reload(ctx)
	}
	return err
}

// reload makes systemd-networkd reload its files. It retries, because the service may still
// be starting.
func (n *network) reload(ctx context.Context) {
	var err error
	for range reloadTries {
		limited, cancel := context.WithTimeout(ctx, ipTimeout)
		_, err = n.runner.Run(limited, Cmd{Argv: []string{"networkctl", "reload"}})
		cancel()
		if err == nil {
			n.log.Info("systemd-networkd has reloaded its configuration")
			return
		}
		if !retry.Pause(ctx, 500*time.Millisecond) {
			return
		}
	}
	n.log.Warn("cannot make systemd-networkd reload its configuration; it will read it when it starts", "error", err)
}

// setAddress sets a static address with ip(8).
func (n *network) setAddress(ctx context.Context, w model.VMNetwork) error {
	nic, err := n.nic(w)
	if err != nil {
		return err
	}
	commands := [][]string{
		{"ip", "link", "set", "dev", nic, "up"},
		{"ip", "address", "replace", w.IPAddress + "/" + strconv.Itoa(w.Prefix), "broadcast", "+", "dev", nic},
	}
	if w.MTU != 0 {
		commands[0] = append(commands[0], "mtu", strconv.Itoa(w.MTU))
	}
	if addr, err := netip.ParseAddr(w.IPAddress); err == nil && addr.Is6() {
		commands[1] = []string{"ip", "address", "replace", w.IPAddress + "/" + strconv.Itoa(w.Prefix), "dev", nic}
	}
	if w.Gateway != "" {
		// systemd-networkd uses the same protocol, so it will recognise the route as its own.
		commands = append(commands, []string{"ip", "route", "replace", "default", "via", w.Gateway, "dev", nic, "proto", "static"})
	}
	for _, argv := range commands {
		limited, cancel := context.WithTimeout(ctx, ipTimeout)
		out, err := n.runner.Run(limited, Cmd{Argv: argv})
		cancel()
		if err != nil {
			return fmt.Errorf("%s: %w: %s", strings.Join(argv[:3], " "), err, plan.Cause(out.Tail))
		}
	}
	return nil
}

// nic returns the interface with the given MAC address, or the first Ethernet card if that
// is empty.
func (n *network) nic(w model.VMNetwork) (string, error) {
	links, err := n.links()
	if err != nil {
		return "", err
	}
	for _, l := range links {
		if w.MACAddress == "" && isPlainNIC(l.name) || w.MACAddress != "" && strings.EqualFold(l.mac, w.MACAddress) {
			return l.name, nil
		}
	}
	return "", fmt.Errorf("no interface has MAC address %q", w.MACAddress)
}

// networkFile returns systemd-networkd's configuration for an interface. Only a routed one
// accepts a default route from DHCP.
func networkFile(w model.VMNetwork, routed bool) string {
	var b strings.Builder
	b.WriteString("# Written by pleiad from the node's bootstrap document.\n[Match]\n")
	if w.MACAddress != "" {
		fmt.Fprintf(&b, "MACAddress=%s\n", w.MACAddress)
		// A bridge or VLAN on top of the interface has the same MAC address.
		b.WriteString("Kind=!bridge vlan bond macvlan ipvlan\n")
	} else {
		b.WriteString("Name=eth* en*\n")
	}
	if w.MTU != 0 {
		fmt.Fprintf(&b, "\n[Link]\nMTUBytes=%d\n", w.MTU)
	}
	b.WriteString("\n[Network]\n")
	if w.IPAddress != "" {
		fmt.Fprintf(&b, "Address=%s/%d\n", w.IPAddress, w.Prefix)
		if w.Gateway != "" {
			fmt.Fprintf(&b, "Gateway=%s\n", w.Gateway)
		}
		// Otherwise network-online.target would wait for IPv6 routers that may not exist.
		b.WriteString("IPv6AcceptRA=no\n")
		// Otherwise systemd-networkd would briefly remove the address that the agent already uses.
		b.WriteString("KeepConfiguration=static\n")
	} else {
		b.WriteString("DHCP=ipv4\n")
	}
	for _, d := range w.DNS {
		fmt.Fprintf(&b, "DNS=%s\n", d)
	}
	if w.IPAddress == "" {
		// Identify by MAC address, so that a copy of the machine gets its own lease.
		b.WriteString("\n[DHCPv4]\nClientIdentifier=mac\nUseHostname=no\n")
		if !routed {
			b.WriteString("UseGateway=no\n")
		}
	}
	return b.String()
}

// setHostname sets the host name, now and permanently, and makes it resolvable without DNS.
func (n *network) setHostname(b bootstrap.Bootstrap) error {
	if _, err := writeFile(filepath.Join(n.root, "/etc/hostname"), []byte(b.Hostname+"\n"), 0o644); err != nil {
		return err
	}
	if err := setKernelHostname(n.root, b.Hostname); err != nil {
		return fmt.Errorf("host name: %w", err)
	}
	path := filepath.Join(n.root, "/etc/hosts")
	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	_, err = writeFile(path, []byte(hostsFile(string(old), b)), 0o644)
	return err
}

// setKernelHostname sets the host name with a system call, since /proc/sys may be read-only in a
// container. With another root it must not change the machine's name, so it only writes the file.
func setKernelHostname(root, name string) error {
	if root == "" {
		return syscall.Sethostname([]byte(name))
	}
	_, err := writeFile(filepath.Join(root, "/proc/sys/kernel/hostname"), []byte(name+"\n"), 0o644)
	return err
}

const hostsMark = "# pleiad"

// hostsFile adds or replaces our line in /etc/hosts. The host name resolves to the node's
// first static address, which other machines can reach, or to 127.0.1.1 with DHCP, as
// Debian does it.
func hostsFile(old string, b bootstrap.Bootstrap) string {
	address := "127.0.1.1"
	for _, w := range b.Network {
		if w.IPAddress != "" {
			address = w.IPAddress
			break
		}
	}
	var out strings.Builder
	loopback := false
	for line := range strings.Lines(old) {
		line = strings.TrimRight(line, "\n")
		fields := strings.Fields(line)
		// The installer or cloud-init may have written a 127.0.1.1 line for the same purpose.
		if strings.HasSuffix(line, hostsMark) || (len(fields) > 0 && fields[0] == "127.0.1.1") {
			continue
		}
		loopback = loopback || (len(fields) > 0 && fields[0] == "127.0.0.1")
		out.WriteString(line + "\n")
	}
	if !loopback {
		out.WriteString("127.0.0.1 localhost\n")
	}
	fmt.Fprintf(&out, "%s %s %s\n", address, b.Hostname, hostsMark)
	return out.String()
}
