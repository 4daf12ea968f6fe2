package conformance

import (
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/model"
)

// Machines describes a host whose VMs have their own kernel. Their image must also print
// "root disk has N MiB", and "nic MAC" in lower case for each network interface.
type Machines struct {
	// ImageDisk is the size of the image's disk, a multiple of 1 MiB and at least 2 MiB.
	ImageDisk int64
	// Device returns what the guest prints instead of PATH for a disk, such as its serial number.
	Device func(diskID string) string
}

func rootDiskGrows(s *suite) {
	if s.Machines == nil {
		s.Skip("the VMs have no kernel of their own")
	}
	if s.NoGuests {
		s.Skip("the host runs no guests")
	}
	if s.spec("sized").Resources.Disk == 0 {
		s.Skip("the root disk is part of the machine")
	}
	image := s.Machines.ImageDisk
	// The large disk comes first, to show that growing it does not change the image.
	for _, size := range []int64{image + 1<<30, image / 2} {
		spec := s.spec("sized")
		spec.Resources.Disk = size
		s.create(spec)
		s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
		s.prints(spec.ID, fmt.Sprintf("root disk has %d MiB", max(size, image)>>20))
		s.ok(s.Driver.DeleteVM(s.ctx, spec.ID), "delete")
	}
}

func severalNetworks(s *suite) {
	s.needs(model.CapabilitySeveralNetworks)
	if s.Machines == nil {
		s.Skip("the VMs have no kernel of their own")
	}
	spec := s.spec("multihomed")
	spec.Networks = []model.VMNetwork{s.Network(4), s.Network(5), s.Network(6)}
	s.create(spec)
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	for _, n := range spec.Networks {
		s.prints(spec.ID, "nic "+strings.ToLower(n.MACAddress))
		s.eventually("address "+n.IPAddress, func() bool {
			vm, err := s.Driver.VM(s.ctx, spec.ID)
			s.ok(err, "look up")
			return slices.Contains(vm.Addresses, n.IPAddress)
		})
	}
}

// largeUserData passes more than vSphere's 64 KiB, which fit only after compression.
func largeUserData(s *suite) {
	if s.Machines == nil {
		s.Skip("the VMs have no kernel of their own")
	}
	if s.NoGuests {
		s.Skip("the host runs no guests")
	}
	spec := s.spec("verbose")
	spec.UserData = []byte("#cloud-config\n")
	for len(spec.UserData) < 70<<10 {
		spec.UserData = fmt.Appendf(spec.UserData, "# a line that differs from the others only in %s\n", uuid.NewString())
	}
	spec.UserData = fmt.Appendf(spec.UserData, "# of %s\n", spec.Name)
	s.create(spec)
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.booted(spec)
}
