package controltest

import (
	"encoding/binary"

	"github.com/pleiad/pleiad/internal/model"
)

// WithMasters returns a cluster spec with the given node counts.
func WithMasters(name string, masters, workers int) model.ClusterCreateSpec {
	spec := ClusterSpec(name, workers)
	spec.ControlPlaneCount = &masters
	return spec
}

// WithEtcd returns the spec of a cluster with one worker and dedicated etcd nodes.
func WithEtcd(name string, nodes int) model.ClusterCreateSpec {
	spec := ClusterSpec(name, 1)
	spec.EtcdCount = nodes
	return spec
}

// Workers returns the resize to a number of workers.
func Workers(n int) model.ClusterResizeOperation {
	return model.ClusterResizeOperation{NewWorkerCount: &n}
}

// ResizeWithout is like Workers, and names the nodes that go.
func ResizeWithout(n int, nodes ...string) model.ClusterResizeOperation {
	return model.ClusterResizeOperation{NewWorkerCount: &n, Nodes: nodes}
}

// ControlPlane returns the resize to a number of control plane nodes.
func ControlPlane(n int) model.ClusterResizeOperation {
	return model.ClusterResizeOperation{NewControlPlaneCount: &n}
}

// EtcdNodes returns the resize to a number of etcd nodes.
func EtcdNodes(n int) model.ClusterResizeOperation {
	return model.ClusterResizeOperation{NewEtcdCount: &n}
}

// ToImage returns the upgrade to an image.
func ToImage(id string) model.ClusterChangeVersionOperation {
	return model.ClusterChangeVersionOperation{NewImageID: id}
}

// VMSpec returns the spec of a VM that has only its root disk.
func VMSpec(w *World, name string) model.VMCreateSpec {
	return model.VMCreateSpec{Name: name, Flavor: "cluster-other-vm", SourceImageID: w.Image,
		AttachedDisks: []model.AttachedDiskCreateSpec{{Name: "root", Kind: model.FlavorEphemeralDisk, Flavor: "cluster-vm-disk", BootDisk: true}}}
}

// VMSpecOn is VMSpec for a VM on a host.
func VMSpecOn(w *World, host string, near ...model.LocalitySpec) model.VMCreateSpec {
	spec := VMSpec(w, "on-"+host)
	spec.Affinities = append(near, model.LocalitySpec{Kind: "host", ID: host})
	return spec
}

// PersistentFlavor is the flavor in DiskSpec.
var PersistentFlavor = model.FlavorCreateSpec{Name: "ssd", Kind: model.FlavorPersistentDisk,
	Cost: []model.QuotaLineItem{{Key: "persistent-disk.cost", Value: 1, Unit: model.UnitCount}}}

// DiskSpec returns the spec of a persistent disk.
func DiskSpec(name string, gb int) model.DiskCreateSpec {
	return model.DiskCreateSpec{Name: name, Kind: model.FlavorPersistentDisk, Flavor: "ssd", CapacityGB: gb}
}

// DiskSpecOn is DiskSpec for a disk on a host.
func DiskSpecOn(host string, gb int) model.DiskCreateSpec {
	spec := DiskSpec("data", gb)
	spec.Affinities = []model.LocalitySpec{{Kind: "host", ID: host}}
	return spec
}

// DiscSize is the size of EmptyDisc.
const DiscSize = 20 * 2048

// EmptyDisc returns an ISO image that has only its primary descriptor.
func EmptyDisc() []byte {
	disc := make([]byte, DiscSize)
	copy(disc[0x8000:], "\x01CD001")
	binary.LittleEndian.PutUint32(disc[0x8000+80:], DiscSize/2048)
	binary.LittleEndian.PutUint16(disc[0x8000+128:], 2048)
	return disc
}
