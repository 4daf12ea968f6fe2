package lxdhost

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
)

// Config describes a daemon.
type Config struct {
	// Kind is the daemon's program. If it is empty, an existing daemon keeps its own, and a new one
	// gets the one in KindVariable or the one that is installed.
	Kind Kind
	// Dir holds all of the daemon's files. The path must be absolute and at most 60 bytes long,
	// because the daemon creates sockets below it.
	Dir string
	// Bridge is the network interface that connects the instances, at most 15 bytes.
	Bridge string
	// CreateBridge makes this daemon create the bridge with Address, NAT and DHCP.
	// Otherwise the daemon uses an existing bridge. A second host on the same machine
	// must use the bridge of the first, as two NAT bridges cannot reach each other.
	CreateBridge bool
	// Address is the bridge's own address with the length of its prefix, such as
	// 100.64.10.1/24. It is only used with CreateBridge.
	Address netip.Prefix
	// HTTPSAddress is the address that the daemon listens on, such as 127.0.0.1:8443.
	// If it is empty, the daemon uses only its unix socket.
	HTTPSAddress string
	// PoolSize is the size limit of the storage pool in bytes, 30 GiB if 0. The file that
	// backs the pool is sparse. An existing daemon keeps the size that it has.
	PoolSize int64
	// Nodes raises the kernel limits that are too low for cluster nodes.
	Nodes bool
	// VirtualMachines lets the daemon use QEMU, if the machine supports it.
	VirtualMachines bool
	// Firewall is only used with CreateBridge.
	Firewall Firewall `json:"-"`
}

const (
	poolName        = "default"
	defaultPoolSize = 30 << 30
	maxDir          = 60 // sun_path has 108 bytes, and LXD's sockets are deep
	maxInterface    = 15
)

func (c Config) validate() error {
	switch {
	case !filepath.IsAbs(c.Dir) || filepath.Clean(c.Dir) == "/":
		return fmt.Errorf("directory %q must be an absolute path other than /", c.Dir)
	case len(c.Dir) > maxDir:
		return fmt.Errorf("directory %q is longer than %d bytes, so the paths of the sockets below it would be too long", c.Dir, maxDir)
	case c.Bridge == "" || len(c.Bridge) > maxInterface:
		return fmt.Errorf("bridge name %q must have 1 to %d bytes", c.Bridge, maxInterface)
	case c.PoolSize < 0:
		return errors.New("the size of the pool must not be negative")
	}
	if c.HTTPSAddress != "" {
		if _, err := netip.ParseAddrPort(c.HTTPSAddress); err != nil {
			return fmt.Errorf("HTTPS address: %w", err)
		}
	}
	if !c.CreateBridge {
		return nil
	}
	if a := c.Address.Addr(); !a.Is4() || c.Address.Bits() > 28 || a == c.Address.Masked().Addr() {
		return fmt.Errorf("bridge address %s must be the IPv4 address of a host in a network of at least 16 addresses", c.Address)
	}
	return nil
}

// checkConflicts checks that a new bridge does not conflict with the machine's networks.
func (c Config) checkConflicts() error {
	ifaces, err := net.Interfaces()
	if err != nil {
		return err
	}
	for _, i := range ifaces {
		if i.Name == c.Bridge {
			if users, _ := Users(c.Bridge); len(users) > 0 {
				return fmt.Errorf("bridge %s belongs to the daemon in %s: take it down, or choose another name for the bridge", c.Bridge, users[0])
			}
			return fmt.Errorf("interface %s already exists: choose another name for the bridge", c.Bridge)
		}
		addrs, err := i.Addrs()
		if err != nil {
			return err
		}
		for _, a := range addrs {
			p, err := netip.ParsePrefix(a.String())
			if err == nil && p.Overlaps(c.Address) {
				return fmt.Errorf("bridge network %s overlaps %s of interface %s: choose another range", c.Address.Masked(), p, i.Name)
			}
		}
	}
	return nil
}

// Ranges splits the addresses of the bridge's network. DHCP assigns the upper quarter. The
// rest, except the addresses of the network and the bridge, is for static addresses.
func (c Config) Ranges() (staticFirst, staticLast, dhcpFirst, dhcpLast netip.Addr) {
	base := c.Address.Masked().Addr().As4()
	size := uint32(1) << (32 - c.Address.Bits())
	start := uint32(base[0])<<24 | uint32(base[1])<<16 | uint32(base[2])<<8 | uint32(base[3])
	at := func(offset uint32) netip.Addr {
		n := start + offset
		return netip.AddrFrom4([4]byte{byte(n >> 24), byte(n >> 16), byte(n >> 8), byte(n)})
	}
	staticFirst = at(1)
	if staticFirst == c.Address.Addr() {
		staticFirst = at(2)
	}
	return staticFirst, at(size - size/4 - 1), at(size - size/4), at(size - 2)
}

// environment returns the daemon's environment variables.
func (c Config) environment() []string {
	// Both daemons download a list of instance types when they start. LXD has no setting against
	// that, so they get a proxy on a port where nothing can listen.
	env := []string{"HTTPS_PROXY=http://127.0.0.1:0", "NO_PROXY=", "no_proxy="}
	firmware := "LXD_OVMF_PATH="
	if c.Kind == Incus {
		env = append(env, "INCUS_DIR="+c.lxdDir(), "INCUS_SOCKET=", "INCUS_SKIP_INSTANCE_TYPES=true")
		firmware = "INCUS_EDK2_PATH="
	} else {
		env = append(env, "LXD_DIR="+c.lxdDir())
	}
	if !c.VirtualMachines {
		// The daemon probes QEMU when it starts, which can take seconds. Without firmware, QEMU exits at once.
		env = append(env, firmware+filepath.Join(c.Dir, "no-firmware"))
	}
	return env
}

func (c Config) lxdDir() string    { return filepath.Join(c.Dir, "lxd") }
func (c Config) socket() string    { return filepath.Join(c.lxdDir(), "unix.socket") }
func (c Config) log() string       { return filepath.Join(c.Dir, "lxd.log") }
func (c Config) stateFile() string { return filepath.Join(c.Dir, "state.json") }
