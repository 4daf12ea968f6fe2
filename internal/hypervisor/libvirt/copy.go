package libvirt

import (
	"cmp"
	"io"

	rpc "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"github.com/pleiad/pleiad/internal/hypervisor"
)

// partBackup is the temporary volume into which QEMU copies a disk of a running VM.
const partBackup = "backup.qcow2"

// runningUser returns the running domain that has a disk, or nil.
func runningUser(r *request, id string) (*domain, error) {
	domains, err := r.domains()
	for _, dom := range domains {
		if dom.disk(live, id) != nil {
			return dom, nil
		}
	}
	return nil, err
}

// copyDisk creates a volume with the content of a disk.
func copyDisk(r *request, id string, p pool, name volumeName) error {
	// A copy by libvirt would be faster, but after a crash it would look complete when it is not.
	copyOf := func(v volume) error {
		return hypervisor.Pipe(func(w io.Writer) error { return r.export(v.StorageVol, w) },
			func(content io.Reader) error { return storeQCOW2(r, p, name, content) })
	}
	source, err := findDisk(r, id)
	if err != nil {
		return err
	}
	dom, err := runningUser(r, id)
	if err != nil {
		return err
	}
	if dom == nil {
		return copyOf(source)
	}
	size, err := completeSize(r, source)
	if err != nil {
		return err
	}
	return r.locked(dom.id(), func() error {
		if err := awaitJob(r, dom); err != nil { // of an interrupted call
			return err
		}
		frozen, err := r.createVolume(p, r.nameFor(ofVM, dom.id(), partBackup), formatQCOW2, size, "")
		if err != nil {
			return err
		}
		if err = backUp(r, dom, map[string]volume{dom.disk(live, id).Target.Dev: frozen}); err == nil {
			err = copyOf(frozen)
		}
		return cmp.Or(err, r.deleteVolume(frozen.StorageVol))
	})
}

// backUp writes what some devices contain at one instant to volumes, while the VM keeps using them.
func backUp(r *request, dom *domain, to map[string]volume) error {
	push := &libvirtxml.DomainBackupPush{Disks: &libvirtxml.DomainBackupPushDisks{}}
	for device, v := range to {
		push.Disks.Disks = append(push.Disks.Disks, libvirtxml.DomainBackupPushDisk{
			Name: device, Backup: "yes",
			Driver: &libvirtxml.DomainBackupDiskDriver{Type: formatQCOW2},
			Target: &libvirtxml.DomainDiskSource{File: &libvirtxml.DomainDiskSourceFile{File: v.Key}},
		})
	}

	if err := r.DomainBackupBegin(dom.ref, toXML(&libvirtxml.DomainBackup{Push: push}), nil, rpc.DomainBackupBeginReuseExternal); err != nil {
		return err
	}
	if err := awaitJob(r, dom); err != nil {
		return err
	}
	outcome, _, err := r.DomainGetJobStats(dom.ref, rpc.DomainJobStatsCompleted)
	if err == nil && rpc.DomainJobType(outcome) != rpc.DomainJobCompleted {
		return r.errorf("could not copy the disks of VM %s", dom.id()).WithAction("check the host's storage")
	}
	return err
}

func awaitJob(r *request, dom *domain) error {
	return r.poll(func() (bool, error) {
		job, _, err := r.DomainGetJobStats(dom.ref, 0)
		return err != nil || rpc.DomainJobType(job) == rpc.DomainJobNone, err
	})
}
