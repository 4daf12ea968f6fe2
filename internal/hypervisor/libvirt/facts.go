package libvirt

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// probeWait is how long Facts waits for the probe of KVM. A later call reports a slower result.
const probeWait = 30 * time.Second

// version is a version in libvirt's encoding.
type version uint64

func (v version) String() string { return fmt.Sprintf("%d.%d.%d", v/1e6, v/1e3%1e3, v%1e3) }

// Facts implements hypervisor.Driver.
func (d *Driver) Facts(ctx context.Context) (model.HostFacts, error) {
	facts := model.HostFacts{Architecture: architecture, Isolation: model.IsolationVM, Identity: "libvirt:" + d.hostUUID}
	patience, cancel := context.WithTimeoutCause(ctx, probeWait, errors.New("the test VM is still running"))
	defer cancel()
	err := d.call(ctx, "report its resources", queryTimeout, func(r *request) (err error) {
		if facts.Hypervisor, err = software(r); err != nil {
			return err
		}
		_, kibibytes, cpus, _, _, _, _, _, err := r.NodeGetInfo()
		if err != nil {
			return err
		}
		facts.LargestVM = model.Capacity{MilliCPU: 1000 * int64(cpus), Memory: int64(kibibytes) << 10}
		facts.Capacity = facts.LargestVM
		for _, name := range d.settings.pools {
			p, err := r.pool(name)
			if isStoppedPool(err) {
				facts.Datastores = append(facts.Datastores, model.HostDatastore{Name: name, Type: p.poolType, SharedID: p.sharedID, Unavailable: true})
				facts.Notes = append(facts.Notes, fmt.Sprintf("storage pool %s is stopped; run 'virsh pool-start %[1]s' on the host", name))
				continue
			}
			if err != nil {
				return err
			}
			store, err := r.datastore(p)
			if err != nil {
				return err
			}
			facts.Datastores = append(facts.Datastores, store)
			facts.Capacity.Disk += store.Capacity
		}
		networks, err := r.networks()
		if err != nil {
			return err
		}
		facts.Networks = usable(networks)
		if facts.Devices, err = offeredDevices(r); err != nil {
			return err
		}
		// A host that cannot run the probe, such as a full one, must stay manageable.
		if accel, err := r.acceleration(patience); err != nil {
			facts.Notes = append(facts.Notes, "it is not known yet whether KVM works: "+err.Error())
		} else if accel.note != "" {
			facts.Notes = append(facts.Notes, accel.note)
		}
		return nil
	})
	return facts, err
}

// software returns the versions of libvirt and QEMU, or an error if libvirt is too old.
func software(r *request) (string, error) {
	const oldest version = 8_000_000 // as in Ubuntu 22.04 and RHEL 8
	libvirt, err := r.ConnectGetLibVersion()
	if err != nil {
		return "", err
	}
	if version(libvirt) < oldest {
		return "", r.driver.host.Errorf(model.CodeUnsupported, "runs libvirt %s", version(libvirt)).WithAction("upgrade it to %s or later", oldest)
	}
	qemu, err := r.ConnectGetVersion()
	return fmt.Sprintf("libvirt %s, QEMU %s", version(libvirt), version(qemu)), err
}
