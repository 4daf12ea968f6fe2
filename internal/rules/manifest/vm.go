package manifest

import (
	"github.com/pleiad/pleiad/internal/model"
)

// Disk describes a persistent disk.
type Disk struct {
	InProject
	Flavor     string   `json:"flavor" file:"required,fixed" ref:"Flavor persistent-disk" doc:"Flavor of the disk."`
	CapacityGB int      `json:"sizeGb" file:"required" input:"gigabytes 1..65536" doc:"Size, which can only grow."`
	Zone       string   `json:"zone,omitzero" file:"instruction" ref:"Zone" doc:"Availability zone to create it in."`
	Tags       []string `json:"tags,omitzero" file:"initial,unordered" input:"text" doc:"Labels for people."`

	BackupSchedule     *model.DataSchedule `json:"backups,omitzero" file:"clears" doc:"Schedule of backups."`
	DeletionProtection *bool               `json:"deletionProtection,omitzero" file:"clears" doc:"Refuse to delete or replace the disk."`
}

// Key implements Document.
func (d *Disk) Key() Key { return Key{Kind: KindDisk, In: d.Project, Name: d.Name} }

// Values of VM.Power.
const (
	PowerStarted   = "started"
	PowerStopped   = "stopped"
	PowerSuspended = "suspended"
)

// VM describes a VM that belongs to no cluster.
type VM struct {
	InProject
	Flavor         string                   `json:"flavor" file:"required" ref:"Flavor vm" doc:"A change restarts the VM."`
	Image          string                   `json:"image" file:"required,fixed" ref:"Image" doc:"An image's name, or TENANT/PROJECT/NAME for one that was made from a VM."`
	DiskFlavor     string                   `json:"diskFlavor" file:"required,fixed" ref:"Flavor ephemeral-disk" doc:"Flavor of the root disk."`
	DiskSizeGB     int                      `json:"diskSizeGb,omitzero" file:"fixed" input:"gigabytes 1..65536" doc:"Size of the root disk."`
	EphemeralDisks map[string]EphemeralDisk `json:"ephemeralDisks,omitzero" file:"fixed" doc:"Further disks that are deleted with the VM, by name."`
	Disks          map[string]Mount         `json:"disks,omitzero" file:"clears" keys:"true" ref:"Disk" doc:"All attached persistent disks, by name."`
	Subnets        []string                 `json:"subnets,omitzero" file:"fixed" ref:"Subnet" doc:"A subnet for each interface. Default: the default subnet."`
	Zone           string                   `json:"zone,omitzero" file:"instruction" ref:"Zone" doc:"Availability zone to create it in."`
	Power          string                   `json:"power,omitzero" enum:"started,stopped,suspended" doc:"Default: started."`
	Metadata       map[string]string        `json:"metadata,omitzero" file:"clears" input:"text" doc:"Texts by key."`
	Tags           []string                 `json:"tags,omitzero" file:"unordered" input:"text" doc:"Labels for people. They can only be added."`
	UserData       Secret                   `json:"userData,omitzero" file:"initial" doc:"Input of cloud-init, or public SSH keys."`
	Environment    map[string]Secret        `json:"environment,omitzero" file:"initial" doc:"Variables of the init process."`

	AllowedSources *string `json:"allowedSources,omitzero" file:"clears" input:"text ..4096" doc:"List of the only ones that may connect, such as 10.1.0.0/16,cluster:web,vm:jump, or none."`

	BackupSchedule     *model.DataSchedule `json:"backups,omitzero" file:"clears" doc:"Schedule of backups, which include its persistent disks."`
	DeletionProtection *bool               `json:"deletionProtection,omitzero" file:"clears" doc:"Refuse to delete or replace the VM."`
	Access
}

// Key implements Document.
func (d *VM) Key() Key { return Key{Kind: KindVM, In: d.Project, Name: d.Name} }

// EphemeralDisk describes a disk that is created and deleted with its VM.
type EphemeralDisk struct {
	Flavor     string `json:"flavor" file:"required" ref:"Flavor ephemeral-disk" doc:"Flavor of the disk."`
	CapacityGB int    `json:"sizeGb" file:"required" input:"gigabytes 1..65536" doc:"Size of the disk."`
}

// Mount describes how a VM has a persistent disk.
type Mount struct {
	Path string `json:"path,omitzero" short:"true" doc:"Mount point in a system container. Default: /mnt/NAME."`
}
