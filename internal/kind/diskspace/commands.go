package diskspace

import (
	_ "embed"
	"strconv"
	"strings"
)

var (
	//go:embed scripts/metrics.sh
	metricsScript string
	//go:embed scripts/room.sh
	roomScript string
	//go:embed scripts/scratch.sh
	scratchScript string

	metricsProgram, roomProgram, scratchProgram = program(metricsScript), program(roomScript), program(scratchScript)
)

// WithMetrics returns a command line that prints the metrics of a node's disks, and then runs another.
// dataPath may be empty.
func WithMetrics(dataPath string, command []string) []string {
	return append([]string{"sh", "-c", metricsProgram, "sh", dataPath}, command...)
}

// RoomForCopy returns a command line that fails unless a data disk can hold its files twice.
func RoomForCopy(path string) []string { return []string{"sh", "-c", roomProgram, "sh", path} }

// scratchLimit keeps a disk from being reported as nearly full, which could also make it grow.
const scratchLimit = warnAt - 2

// ScratchFolder returns the folder for temporary copies on a data disk.
func ScratchFolder(path string) string { return path + "/.pleiad/scratch" }

// WithScratch returns a command line that runs another without a network, and lets it fill ScratchFolder. It deletes the
// folder afterwards. If the data disk is too small for that, it prints why and exits with 75.
func WithScratch(path string, command []string) []string {
	return append([]string{"sh", "-c", scratchProgram, "sh", path, ScratchFolder(path), strconv.Itoa(scratchLimit)}, command...)
}

// IsRefusal reports whether a text is what WithScratch prints for a disk that is too small.
func IsRefusal(text string) bool { return strings.HasPrefix(text, "the data disk has no room") }
