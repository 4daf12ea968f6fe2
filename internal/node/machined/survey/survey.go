// Package survey finds out what an operator's own machine has.
package survey

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"golang.org/x/sys/unix"

	"github.com/pleiad/pleiad/internal/base/version"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
)

// files is the machine's root directory. A file that cannot be read counts as empty.
type files string

func (f files) read(name ...string) string {
	content, _ := os.ReadFile(filepath.Join(string(f), filepath.Join(name...)))
	return strings.TrimSpace(string(content))
}

func (f files) has(name ...string) bool {
	_, err := os.Stat(filepath.Join(string(f), filepath.Join(name...)))
	return err == nil
}

func (f files) list(dir string) (names []string) {
	entries, _ := os.ReadDir(filepath.Join(string(f), dir))
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names
}

// values returns what follows key in the lines of a file that start with it.
func (f files) values(name, key string) (all []string) {
	for line := range strings.Lines(f.read(name)) {
		if value, found := strings.CutPrefix(line, key); found {
			all = append(all, strings.Trim(value, "\"' \t\n"))
		}
	}
	return all
}

// Take surveys the machine whose files are below root. dataDir is on the file system for the node.
func Take(root, dataDir string) (link.Status, error) {
	f := files(root)
	id := f.read("etc/machine-id")
	if id == "" {
		return link.Status{}, model.Errorf(model.CodeUnsupported, "the machine has no /etc/machine-id").WithAction("run 'systemd-machine-id-setup'")
	}
	var name unix.Utsname
	var space unix.Statfs_t
	interfaces, err := f.interfaces()
	if err := errors.Join(err, unix.Uname(&name), unix.Statfs(dataDir, &space)); err != nil {
		return link.Status{}, fmt.Errorf("survey the machine: %w", err)
	}
	return link.Status{
		Inventory: model.MachineInventory{
			MachineID: link.Fingerprint("pleiad " + id), // systemd asks programs not to reveal the id
			Version:   version.Number, System: printable(cmp.Or(f.values("etc/os-release", "PRETTY_NAME=")...)),
			Kernel: unix.ByteSliceToString(name.Release[:]), Architecture: unix.ByteSliceToString(name.Machine[:]),
			Resources:  model.Capacity{MilliCPU: 1000 * int64(runtime.NumCPU()), Memory: f.memory(), Disk: int64(space.Blocks) * space.Frsize},
			Interfaces: interfaces, Disks: f.disks(), GPUs: f.gpus(), Devices: f.devices(), Runtimes: f.runtimes(),
		},
		FreeDisk: int64(space.Bavail) * space.Frsize, DNS: f.nameServers(), MachineIDs: driverkit.MachineIDs(),
		OwnKernel: !f.has("run/systemd/container"), StubResolver: f.has("run/systemd/resolve/stub-resolv.conf"), Time: time.Now().UnixMilli(),
	}, nil
}

func number(text string) int64 {
	n, _ := strconv.ParseInt(text, 0, 64) // 0 if it is missing
	return n
}

// printable makes a text of a vendor acceptable to the server.
func printable(text string) string {
	words := strings.FieldsFunc(strings.ToValidUTF8(text, " "), func(r rune) bool { return !unicode.In(r, unicode.L, unicode.N, unicode.P, unicode.S) })
	runes := []rune(strings.Join(words, " "))
	return string(runes[:min(len(runes), 128)])
}

func (f files) memory() int64 {
	return number(strings.TrimSuffix(cmp.Or(f.values("proc/meminfo", "MemTotal:")...), " kB")) << 10
}

func limited[T any](all []T) []T { return all[:min(len(all), model.MaxMachineItems)] }

func (f files) disks() (all []model.MachineDevice) {
	const dir, sector = "sys/block", 512
	for _, name := range f.list(dir) {
		size := number(f.read(dir, name, "size")) * sector
		if size > 0 && f.has(dir, name, "device") && f.read(dir, name, "removable") != "1" {
			all = append(all, model.MachineDevice{Name: name, Model: printable(f.read(dir, name, "device/model")), Size: size})
		}
	}
	return limited(all)
}

func (f files) runtimes() (found []string) {
	dirs := []string{"usr/bin", "usr/sbin", "usr/local/bin", "usr/local/sbin", "opt/bin", "snap/bin"}
	for _, name := range []string{"dockerd", "docker.compose", "containerd", "crio", "podman", "kubelet", "k3s", "k0s", "rke2", "microk8s"} {
		if slices.ContainsFunc(dirs, func(dir string) bool { return f.has(dir, name) }) {
			found = append(found, strings.TrimSuffix(name, ".compose")) // Docker's snap has no command dockerd
		}
	}
	return found
}
