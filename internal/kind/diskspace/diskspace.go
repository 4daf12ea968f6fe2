// Package diskspace watches how full the disks of nodes are, and keeps a reserve on data disks.
//
// Every node runs an [Observation]. It prints nothing while there is room, so it costs the server no
// writes. A node with a [Guard] also protects its software without the server's help, because a disk
// can fill in seconds.
//
// The package is pure.
package diskspace

import (
	_ "embed"
	"fmt"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

var (
	//go:embed scripts/measure.sh
	measureScript string
	//go:embed scripts/watch.sh
	watchScript string
)

const (
	// ObservationID is the id of Observation.
	ObservationID = "disks"
	// ConditionType is the type of Condition.
	ConditionType = "DiskSpace"

	rootPath = "/"
)

// Percentages of a disk.
const (
	warnAt = 80
	// warnOfImagesAt is for root disks with container images. The kubelet lets unused ones fill 85%.
	warnOfImagesAt = 86
	fullAt         = 95
)

// program returns a script with the functions that it includes. It drops the comments, which would
// be stored in every plan.
func program(script string) string {
	var code strings.Builder
	for line := range strings.Lines(strings.Replace(script, ". scripts/measure.sh\n", measureScript, 1)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			code.WriteString(line + "\n")
		}
	}
	return code.String()
}

var watchProgram = program(watchScript)

// Observation watches a node's root disk, and its data disk unless dataPath is empty.
func Observation(workload model.Workload, dataPath string) plan.Observation {
	rootLimit := warnOfImagesAt
	if workload == model.WorkloadPrograms {
		rootLimit = warnAt
	}
	argv := []string{"sh", "-c", watchProgram, "sh", rootPath, strconv.Itoa(rootLimit)}
	if dataPath != "" {
		argv = append(argv, dataPath, strconv.Itoa(warnAt))
	}
	return plan.Observation{ID: ObservationID, Argv: argv, IntervalSeconds: 20}
}

// Shortage is a disk that is nearly full.
type Shortage struct {
	node    string
	root    bool
	percent int
}

// OnDataDisk reports whether it is not the root disk.
func (s Shortage) OnDataDisk() bool { return !s.root }

// Shortages reads the output of a node's Observation.
func Shortages(node, output string) (all []Shortage) {
	for line := range strings.Lines(output) {
		path, use, _ := strings.Cut(strings.TrimSpace(line), " ")
		if percent, err := strconv.Atoi(use); err == nil {
			all = append(all, Shortage{node: node, root: path == rootPath, percent: min(percent, 100)})
		}
	}
	return all
}

// Condition describes the fullest of a cluster's disks.
func Condition(all []Shortage) model.Condition {
	if len(all) == 0 {
		return model.Condition{Type: ConditionType, Status: "True", Reason: "Enough", Message: "the disks of the nodes have room"}
	}
	worst := all[0]
	for _, s := range all {
		if s.percent > worst.percent {
			worst = s
		}
	}
	cond := model.Condition{Type: ConditionType, Status: "False", Reason: "NearlyFull",
		Action: "delete data, or enlarge the disks with 'pleiad cluster update NAME --data-disk-size GB'; see /manual/use/data-disks on the server"}
	disk := "data disk"
	if worst.root {
		disk, cond.Action = "root disk", "delete what workloads have stored on the node; see /manual/use/repair on the server"
	}
	if worst.percent >= fullAt {
		cond.Reason = "Full"
	}
	cond.Message = fmt.Sprintf("the %s of %s is at least %d%% full", disk, worst.node, worst.percent)
	if len(all) > 1 {
		cond.Message += fmt.Sprintf("; %d disks are short of space", len(all))
	}
	return cond
}
