package survey

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestTake(t *testing.T) {
	tree := fstest.MapFS{}
	for name, content := range map[string]string{
		"etc/machine-id": "0123456789abcdef\n", "etc/os-release": "NAME=Ubuntu\nPRETTY_NAME=\"Ubuntu 24.04.1 LTS\"\n",
		"proc/meminfo":    "MemTotal:        2048 kB\nMemFree: 1 kB\n",
		"etc/resolv.conf": "nameserver 127.0.0.53\n", "run/systemd/resolve/resolv.conf": "# upstream\nnameserver 192.0.2.53\n",
		"proc/net/route": "Iface Destination Gateway Flags RefCnt Use Metric Mask\n" +
			"bond0 00000000 010200C0 0003 0 0 0 00000000\neno2 0000000A 020200C0 0003 0 0 0 000000FF\n",
		"sys/block/sda/size": "4", "sys/block/sda/device/model": "Fast\x00 SSD   \n", "sys/block/loop0/size": "4",
		"sys/block/sr0/size": "4", "sys/block/sr0/device/model": "DVD", "sys/block/sr0/removable": "1",
		"sys/bus/pci/devices/0000:3b:00.0/class": "0x030200", "sys/bus/pci/devices/0000:3b:00.0/vendor": "0x10de", "sys/bus/pci/devices/0000:3b:00.0/device": "0x20b5",
		"sys/bus/pci/devices/0000:03:00.0/class": "0x030000", "sys/bus/pci/devices/0000:03:00.0/vendor": "0x1a03",
		"sys/bus/pci/devices/0000:01:00.0/class": "0x020000", "sys/bus/pci/devices/0000:01:00.0/vendor": "0x8086", "sys/bus/pci/devices/0000:01:00.0/device": "0x1572",
		"sys/bus/pci/devices/0000:00:00.0/class": "0x060000", "sys/bus/pci/devices/0000:00:00.0/vendor": "0x8086",
		"snap/bin/docker.compose": "", "usr/bin/docker": "", "usr/local/bin/k3s": "",
	} {
		tree[name] = &fstest.MapFile{Data: []byte(content)}
	}
	root := t.TempDir()
	if _, err := Take(root, root); err == nil || !strings.Contains(err.Error(), "systemd-machine-id-setup") {
		t.Errorf("got %v without a machine id, want advice", err)
	}
	if err := os.CopyFS(root, tree); err != nil {
		t.Fatal(err)
	}
	s, err := Take(root, root)
	m := s.Inventory
	got := fmt.Sprintln(m.System, m.Resources.Memory, m.Disks, m.GPUs, m.Devices, m.Runtimes, s.DNS, files(root).gateways(), s.OwnKernel, err)
	const want = "Ubuntu 24.04.1 LTS 2097152 [{sda Fast SSD 2048}] [{0000:3b:00.0 NVIDIA 10de:20b5 0}] 1 x 10de:20b5, 1 x 8086:1572 [docker k3s] [192.0.2.53] map[bond0:192.0.2.1] true <nil>\n"
	if got != want {
		t.Errorf("got  %swant %s", got, want)
	}
	if strings.Contains(m.MachineID, "0123456789abcdef") || m.Resources.Disk == 0 {
		t.Errorf("got %+v, want a hashed id and the size of the file system", m)
	}
}
