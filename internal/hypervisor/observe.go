package hypervisor

import (
	"context"
	"io"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// Meters is implemented by Drivers that can measure their VMs.
type Meters interface {
	// Usage measures all running VMs of Pleiad, and returns the results by ID. The number of
	// requests to the host does not depend on the number of VMs.
	Usage(ctx context.Context) (map[string]Usage, error)
}

// Usage is what a VM uses.
type Usage struct {
	// CPUTime is the total since the VM started. A host that only knows the current rate sets
	// MilliCPU instead.
	CPUTime  time.Duration
	MilliCPU int64
	// Memory and Disk are in bytes, and 0 if the host does not know them.
	Memory, Disk int64
}

// Consoles is implemented by Drivers whose VMs have an interactive console.
type Consoles interface {
	// Console connects a terminal to a running VM until the VM hangs up or ctx ends.
	Console(ctx context.Context, vmID string, t Terminal) error
}

// Terminal is the user's end of a console. Its channels are never closed.
type Terminal struct {
	Input  <-chan []byte
	Output io.Writer
	// Size is the initial size. A driver may ignore it, and need not receive from Resized.
	Size    model.ConsoleSize
	Resized <-chan model.ConsoleSize
	// Opened must be called before the first output.
	Opened func(model.ConsoleMode)
}
