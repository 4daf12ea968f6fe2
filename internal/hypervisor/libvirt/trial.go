package libvirt

import (
	"errors"

	rpc "github.com/digitalocean/go-libvirt"
	"github.com/google/uuid"
	"libvirt.org/go/libvirtxml"

	"github.com/pleiad/pleiad/internal/model"
)

// checkStart starts a VM with a console log and a filtered interface. SELinux can
// forbid the log's directory, and some kernels do not have the modules that filters need.
func (in *inspection) checkStart() (err error) {
	const check = "test VM"
	id := uuid.NewString()
	err = withLogs(in.request, id, func([]rpc.StorageVol) error { return nil })
	if isAnswer(err) {
		in.add(check, model.SeverityError, "cannot create the directory for a VM's console log in "+consoleDir+": "+err.Error(),
			"use libvirt's read-write socket; with SELinux, allow what 'ausearch -m avc -ts recent' shows for virtstoraged")
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, deleteConsole(in.request, id)) }()
	networks, err := in.networks()
	if err != nil {
		return err
	}
	doc := machine(id, typeEmulated, model.Capacity{Memory: 32 << 20}, libvirtxml.DomainDisk{})
	doc.Devices.Disks, doc.Devices.Serials = nil, serialConsole(id)
	if in.driver.settings.accelerator == "kvm" { // the host may not offer emulation
		doc.Type, doc.CPU = typeKVM, nil
	}
	names := usable(networks)
	if len(names) == 0 {
		return nil // checkNetworks reports that
	}
	filtered := startFiltered(in.request, *doc, names[0], networks[names[0]])
	if filtered == nil {
		in.add(check, model.SeverityOK, "a VM with a console log and an address filter starts on network "+names[0], "")
	} else if err := startPaused(in.request, doc); isAnswer(err) {
		in.add(check, model.SeverityWarning, "a test VM did not start: "+err.Error(), "see /var/log/libvirt/qemu on the host")
	} else if err != nil {
		return err
	} else {
		in.add(check, model.SeverityWarning, "VMs on a filtered subnet of network "+names[0]+" do not start: "+filtered.Error(),
			"install libvirt's nwfilter driver, ebtables and its kernel modules, or use an unfiltered subnet")
	}
	return nil
}

func startFiltered(r *request, doc libvirtxml.Domain, name string, kind network) error {
	// The VM never runs, so nothing sends from this address.
	n := model.VMNetwork{Network: name, MACAddress: "02:00:00:00:00:01", IPAddress: "192.0.2.1", Filtered: true}
	if err := ensureFilter(r, n); err != nil {
		return err
	}
	devices := *doc.Devices
	devices.Interfaces, doc.Devices = []libvirtxml.DomainInterface{nic(n, kind)}, &devices
	return startPaused(r, &doc)
}

// startPaused lets libvirt set up a VM and removes it again. The daemon removes it itself if our
// connection ends.
func startPaused(r *request, doc *libvirtxml.Domain) error {
	ref, err := r.DomainCreateXML(toXML(doc), rpc.DomainStartPaused|rpc.DomainStartAutodestroy)
	if err != nil {
		return err
	}
	return ignoreNotFound(r.DomainDestroy(ref))
}
