package ova

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// fakeRPCTool stands for vSphere. Its freeze ends at once, with a clock that is years behind.
const fakeRPCTool = `#!/bin/sh
case $1 in
instantclone.freeze)
	echo "freezing with ID $(cat /run/parent-id), $(ls /sys/class/net | wc -l) interface, $(systemctl is-active pleiad-agent) agent" >/dev/console
	date --set 2001-01-01 && touch /run/forked ;;
'info-get guestinfo.pleiad.fork')
	[ -e /run/parent-id ] || cp /etc/machine-id /run/parent-id
	if [ -e /run/forked ]; then echo SEED; else echo parent; fi ;;
*) exit 1 ;;
esac
`

// TestForkBecomesUnique boots a parent of instant clones, which continues as one of its clones.
func TestForkBecomesUnique(t *testing.T) {
	dir := prepareDisks(t)
	check(t, os.WriteFile(filepath.Join(dir, "rpctool"), []byte(fakeRPCTool), 0o755))
	check(t, os.WriteFile(filepath.Join(dir, "edits"), []byte("cd /usr/bin\nrm vmware-rpctool\nwrite rpctool vmware-rpctool\n"), 0o600))
	run(t, dir, "debugfs", "-w", "-f", "edits", fmt.Sprint("base.raw?offset=", rootOffset(t, dir)))
	run(t, dir, "qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", "base.raw", "root.qcow2", fmt.Sprint(diskSize))
	boot(t, dir, "-device pvscsi -cpu max,-hypervisor -smbios type=1,manufacturer=VMware")

	text, err := os.ReadFile(filepath.Join(dir, "console"))
	check(t, err)
	parent := regexp.MustCompile(`freezing with ID (\w{32}), 1 interface, inactive agent`).FindSubmatch(text)
	clone := regexp.MustCompile(`instant clone has the machine ID (\w{32})`).FindSubmatch(text)
	if parent == nil || clone == nil || string(parent[1]) == string(clone[1]) {
		t.Errorf("want a freeze before the network and the agent, and then another machine ID; got the console:\n%s", text)
	}
	if strings.Contains(string(text), "time=2001") {
		t.Errorf("the agent has started with the parent's clock:\n%s", text)
	}
}

// rootOffset returns where the third partition of base.raw starts.
func rootOffset(t *testing.T, dir string) uint64 {
	disk, err := os.Open(filepath.Join(dir, "base.raw"))
	check(t, err)
	defer func() { check(t, disk.Close()) }()
	first := make([]byte, 8)
	_, err = disk.ReadAt(first, 2*512+2*128+32)
	check(t, err)
	return binary.LittleEndian.Uint64(first) * 512
}
