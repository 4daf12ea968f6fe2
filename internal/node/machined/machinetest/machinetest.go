// Package machinetest simulates the operating system of an operator's own machine.
package machinetest

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
)

// Network is that of all simulated machines.
const Network = "100.64.70.0/24"

// System implements host.System.
type System struct {
	// Node runs the machine's node until ctx ends.
	Node func(ctx context.Context)

	rebooting chan struct{}

	mu        sync.Mutex
	inventory model.MachineInventory
	booted    time.Time
	stopNode  func()
	touched   bool
	reboots   int
}

// New returns a machine whose address ends in number.
func New(number int) *System {
	return &System{rebooting: make(chan struct{}, 1), inventory: model.MachineInventory{
		MachineID: fmt.Sprint("id-", number), Version: "v1", System: "Debian GNU/Linux 13 (trixie)", Kernel: "6.12.0", Architecture: "x86_64",
		Resources: model.Capacity{MilliCPU: 16000, Memory: 64 << 30, Disk: 900 << 30},
		Interfaces: []model.MachineInterface{
			{Name: "eno1", MAC: fmt.Sprintf("02:00:00:00:70:%02x", number), Address: fmt.Sprintf("100.64.70.%d/24", number), Gateway: "100.64.70.1"},
		},
		Disks: []model.MachineDevice{{Name: "nvme0n1", Model: "Simulated SSD", Size: 960 << 30}},
	}}
}

// Change changes what the machine has.
func (s *System) Change(change func(*model.MachineInventory)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.inventory)
}

// Run runs the machine's service until ctx ends, and starts it again after each reboot.
func (s *System) Run(ctx context.Context, service func(context.Context)) {
	for ctx.Err() == nil {
		up, shutDown := context.WithCancel(ctx)
		var running sync.WaitGroup
		running.Go(func() { service(up) })
		select {
		case <-s.rebooting:
		case <-ctx.Done():
		}
		shutDown()
		running.Wait()
		_ = s.StopNode(ctx, 0) // it cannot fail
		s.mu.Lock()
		s.touched = false
		s.reboots++
		s.mu.Unlock()
	}
}

// Reboots returns how often the machine has gone down.
func (s *System) Reboots() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reboots
}

// Survey implements host.System.
func (s *System) Survey() (link.Status, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	status := link.Status{Inventory: s.inventory, FreeDisk: s.inventory.Resources.Disk, Time: time.Now().UnixMilli()}
	status.Inventory.Interfaces = slices.Clone(s.inventory.Interfaces)
	return status, nil
}

// Links implements host.System.
func (s *System) Links() (names []string, _ error) {
	status, err := s.Survey()
	for _, i := range status.Inventory.Interfaces {
		names = append(names, i.Name)
	}
	return names, err
}

// StartNode implements host.System.
func (s *System) StartNode(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopNode != nil {
		return nil
	}
	life, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	running.Go(func() { s.Node(life) })
	s.booted, s.touched, s.stopNode = time.Now(), true, func() { cancel(); running.Wait() }
	return nil
}

// StopNode implements host.System.
func (s *System) StopNode(context.Context, time.Duration) error {
	s.mu.Lock()
	stop := s.stopNode
	s.booted, s.stopNode = time.Time{}, nil
	s.mu.Unlock()
	if stop != nil {
		stop()
	}
	return nil
}

// NodeBooted implements host.System.
func (s *System) NodeBooted() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.booted
}

// Touched implements host.System.
func (s *System) Touched() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.touched
}

// Reboot implements host.System.
func (s *System) Reboot(context.Context) error {
	select {
	case s.rebooting <- struct{}{}:
	default:
	}
	return nil
}
