package diskspace

import _ "embed"

var (
	//go:embed scripts/metrics.sh
	metricsScript string
	//go:embed scripts/room.sh
	roomScript string

	metricsProgram, roomProgram = program(metricsScript), program(roomScript)
)

// WithMetrics returns a command line that prints the metrics of a node's disks, and then runs another.
// dataPath may be empty.
func WithMetrics(dataPath string, command []string) []string {
	return append([]string{"sh", "-c", metricsProgram, "sh", dataPath}, command...)
}

// RoomForCopy returns a command line that fails unless a data disk can hold its files twice.
func RoomForCopy(path string) []string { return []string{"sh", "-c", roomProgram, "sh", path} }
