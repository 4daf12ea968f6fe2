package libvirt

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	rpc "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"
)

// Console logs are in libvirt's log directory, where SELinux allows virtlogd to write. Transient
// pools make them readable through the API. Each VM has its own directory and pool, because
// libvirt stops a pool in which a file looks like a truncated disk, and a guest can print that.
const (
	consoleDir        = "/var/log/libvirt/qemu/pleiad"
	consolePoolPrefix = "pleiad-console-"
	consoleParentPool = consolePoolPrefix + "all"
)

func consoleFile(id string) string { return path.Join(consoleDir, id, "console.log") }

// scanDirectory returns a pool with the current files of a directory, and creates both if necessary.
func scanDirectory(r *request, name, dir string) (p rpc.StoragePool, err error) {
	err = r.locked(name, func() error {
		if p, err = r.StoragePoolLookupByName(name); err == nil {
			return r.refresh(p, awaitFresh)
		}
		if hasCode(err, rpc.ErrNoStoragePool) {
			doc := &libvirtxml.StoragePool{Type: "dir", Name: name, Target: &libvirtxml.StoragePoolTarget{Path: dir}}
			p, err = r.StoragePoolCreateXML(toXML(doc), rpc.StoragePoolCreateWithBuild)
		}
		return err
	})
	return p, err
}

// withLogs calls f with a VM's log and the files that virtlogd has rotated, newest first. It
// removes their pool afterwards, to keep the host's list of pools short.
func withLogs(r *request, id string, f func([]rpc.StorageVol) error) error {
	return r.locked(consoleFile(id), func() error {
		p, err := scanDirectory(r, consolePoolPrefix+id, path.Dir(consoleFile(id)))
		if err != nil {
			return err
		}
		logs, _, err := r.StoragePoolListAllVolumes(p, 1, 0)
		if err != nil {
			return err
		}
		slices.SortFunc(logs, func(a, b rpc.StorageVol) int { return strings.Compare(a.Name, b.Name) })
		err = f(logs)
		_ = r.StoragePoolDestroy(p) // or the next call does
		return err
	})
}

// createConsole creates the directory of a VM's log. If the daemon could not, the VM's start
// fails and says why.
func createConsole(r *request, id string) error {
	return ignoreAnswer(withLogs(r, id, func([]rpc.StorageVol) error { return nil }))
}

// ConsoleTail implements hypervisor.Driver.
func (d *Driver) ConsoleTail(ctx context.Context, id string, limit int) (tail string, err error) {
	err = d.call(ctx, "read the console of VM "+id, queryTimeout, func(r *request) error {
		if _, err := r.vm(id); err != nil {
			return err
		}
		return withLogs(r, id, func(logs []rpc.StorageVol) error {
			tail, err = readTail(r, logs, limit)
			return err
		})
	})
	return tail, err
}

func readTail(r *request, logs []rpc.StorageVol, limit int) (tail string, _ error) {
	for _, log := range logs {
		size, err := r.fileSize(log)
		if err != nil {
			return "", err
		}
		if n := min(size, int64(limit-len(tail))); n > 0 {
			text, err := r.read(log, size-n, n)
			if err != nil {
				return "", err
			}
			tail = string(text) + tail
		}
	}
	return tail, nil
}

// deleteConsole leaves a log behind if the daemon refuses, so that no guest can prevent the
// deletion of its VM.
func deleteConsole(r *request, id string) error {
	err := withLogs(r, id, func(logs []rpc.StorageVol) (err error) {
		for _, log := range logs {
			err = errors.Join(err, r.deleteVolume(log))
		}
		return err
	})
	if err == nil {
		_, err = scanDirectory(r, consoleParentPool, consoleDir)
	}
	if err == nil {
		err = r.deleteVolume(rpc.StorageVol{Pool: consoleParentPool, Name: id})
	}
	return ignoreAnswer(err)
}
