package libvirt

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	rpc "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// Inspect implements hypervisor.Inspector. It creates and deletes an empty file in each pool,
// because libvirt has no other way to tell whether we may write, or what time it is. It also
// starts a paused test VM.
func (Connector) Inspect(ctx context.Context, t hypervisor.Target) (model.HostReport, error) {
	d, err := connect(ctx, t)
	if err != nil {
		return model.HostReport{}, err
	}
	defer d.Close()
	in := inspection{metadata: t.Metadata}
	err = d.call(ctx, "describe itself", queryTimeout, func(r *request) error {
		in.request = r
		if err := d.settings.check(); err != nil {
			in.fail("settings", "use its settings", err)
		}
		// The pools come last, so that the host's time is recent.
		return cmp.Or(in.checkHypervisor(), in.checkNetworks(), in.checkStart(), in.checkDevices(), in.checkPools())
	})
	return in.report, err
}

type inspection struct {
	*request
	metadata map[string]string
	report   model.HostReport
}

func (in *inspection) add(check string, severity model.Severity, message, action string) {
	in.report.Findings = append(in.report.Findings, model.Finding{Check: check, Severity: severity, Message: message, Action: action})
}

// fail reports an error, and the values that would work instead.
func (in *inspection) fail(check, action string, err error, candidates ...string) {
	var e *model.Error
	if !errors.As(err, &e) {
		e = model.AsError(in.driver.host.explain(action, err))
	}
	if len(candidates) > 0 {
		e.Message += " (available: " + strings.Join(candidates, ", ") + ")"
	}
	in.add(check, model.SeverityError, e.Message, e.Action)
}

func (in *inspection) offer(setting model.HostSetting, values []string, required bool) {
	if in.metadata[setting.Key] == "" && len(values) > 0 {
		in.report.Choices = append(in.report.Choices, model.HostChoice{HostSetting: setting, Values: values, Required: required})
	}
}

func (in *inspection) checkHypervisor() error {
	if _, err := software(in.request); err != nil {
		in.fail("version", "report its version", err)
	}
	caps, err := parse[libvirtxml.Caps](in.ConnectGetCapabilities())
	if err != nil {
		return err
	}
	in.report.Findings = append(in.report.Findings, acceleratorFinding(in.driver.settings.accelerator, caps), confinementFinding(caps))
	return nil
}

func acceleratorFinding(setting string, caps libvirtxml.Caps) model.Finding {
	const enableKVM = "run 'virt-host-validate qemu' on the host to see what KVM needs"
	f := model.Finding{Check: "accelerator", Severity: model.SeverityOK, Message: "libvirt offers KVM"}
	switch accel, known := knownAcceleration(setting, caps); {
	case !known:
		f.Message += "; Pleiad tests it, and 'pleiad host show HOST' has a note if it does not work"
	case accel.domainType == typeKVM && !offers(caps, typeKVM):
		f.Severity, f.Message, f.Action = model.SeverityError, "the host has the setting accelerator=kvm, but libvirt does not offer KVM", enableKVM
	case !offers(caps, accel.domainType):
		f.Severity, f.Message, f.Action = model.SeverityError, "libvirt cannot run x86-64 VMs", "install QEMU for x86-64 on the host"
	case accel.note != "":
		f.Severity, f.Message, f.Action = model.SeverityWarning, accel.note, enableKVM
	}
	return f
}

func confinementFinding(caps libvirtxml.Caps) model.Finding {
	for _, m := range caps.Host.SecModel {
		if m.Name == "apparmor" || m.Name == "selinux" {
			return model.Finding{Check: "confinement", Severity: model.SeverityOK, Message: "libvirt uses the security driver " + m.Name}
		}
	}
	return model.Finding{
		Check: "confinement", Severity: model.SeverityWarning,
		Message: "neither AppArmor nor SELinux confines QEMU, so a guest that breaks out of it can read the disks of other VMs",
		Action:  "enable one of them, and check security_driver in /etc/libvirt/qemu.conf",
	}
}

func (in *inspection) checkNetworks() error {
	all, err := libvirtNetworks(in.request)
	if err != nil {
		return err
	}
	allowed, err := in.networks()
	if err != nil {
		return err
	}
	candidates, names := append(usable(all), bridges(in.request)...), usable(allowed)
	for _, name := range names {
		in.report.Networks = append(in.report.Networks, describeNetwork(in.request, name, allowed[name]))
	}
	in.offer(networksSetting, candidates, len(names) == 0)
	for _, name := range in.driver.settings.networks {
		if err := checkNetwork(in.request, name, allowed); err != nil {
			in.fail("networks", "use network "+name, err, candidates...)
		}
	}
	if len(names) > 0 {
		in.add("networks", model.SeverityOK, strings.Join(names, ", "), "")
	} else if len(in.driver.settings.networks) == 0 {
		err := in.errorf("has no active libvirt network").WithAction("start one, or name a bridge in the setting networks")
		in.fail("networks", "use a network", err, candidates...)
	}
	return nil
}

func (in *inspection) checkPools() error {
	refs, _, err := in.ConnectListAllStoragePools(1,
		rpc.ConnectListStoragePoolsActive|rpc.ConnectListStoragePoolsDir|rpc.ConnectListStoragePoolsFs|rpc.ConnectListStoragePoolsNetfs)
	if err != nil {
		return err
	}
	var candidates []string
	for _, ref := range refs {
		if !strings.HasPrefix(ref.Name, consolePoolPrefix) {
			candidates = append(candidates, ref.Name)
		}
	}
	slices.Sort(candidates)
	names := in.driver.settings.pools
	in.offer(poolsSetting, candidates, !slices.Contains(candidates, names[0]))
	for _, name := range names {
		if p, err := in.pool(name); err != nil {
			in.fail("pools", "use storage pool "+name, err, candidates...)
		} else if err := in.checkPool(p); err != nil {
			in.fail("pools", "write to storage pool "+name, err)
		}
	}
	return nil
}

func (in *inspection) checkPool(p pool) error {
	space, err := in.datastore(p)
	if err != nil {
		return err
	}
	if space.Free < 1<<30 {
		return in.errorf("has %d MiB free in storage pool %s, too little for an image and a VM", space.Free>>20, p.Name).WithAction(makeRoom)
	}
	v, err := in.createVolume(p, probeVolume(in.request), formatRaw, 0, "")
	if err != nil {
		return err
	}
	doc, err := parse[libvirtxml.StorageVolume](in.StorageVolGetXMLDesc(v.StorageVol, 0))
	if err := cmp.Or(err, in.deleteVolume(v.StorageVol)); err != nil {
		return err
	}
	if p.sharedID == "" && doc.Target != nil && doc.Target.Timestamps != nil { // a file server has its own clock
		seconds, _ := strconv.ParseFloat(doc.Target.Timestamps.Mtime, 64) // 0 means unknown
		in.report.Time = int64(seconds * 1000)
	}
	in.add("pools", model.SeverityOK, "storage pool "+p.Name+" is writable", "")
	return nil
}
