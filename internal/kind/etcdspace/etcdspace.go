// Package etcdspace keeps a cluster's etcd from running out of space.
//
// When its database reaches the quota, etcd raises the alarm NOSPACE and refuses every request that
// contains a put. Deleting objects still works, but frees nothing until the history is compacted, and
// the API server cannot compact, because it starts with a put. The file shrinks only when it is
// defragmented, and the alarm stays until it is cleared.
//
// A kind gives one member's node the [Observation], shows its output as a [Condition], and adds the
// step from [Remedy] to the plan of the same node. The step leaves a record on the node, which the
// observation prints. That is how Remedy learns that its step has ended, and Condition what it ran into.
//
// The package is pure. Its scripts need only a POSIX shell, its utilities and etcdctl 3.6 or later.
package etcdspace

import (
	_ "embed"
	"slices"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Names in conditions and plans.
const (
	ConditionType = "EtcdSpace"
	ObservationID = "etcd-space"
	StepID        = "etcd-space"
)

var (
	//go:embed members.sh
	membersScript string
	//go:embed observe.sh
	observeScript string
	//go:embed remedy.sh
	remedyScript string
)

// Client names the files on the node with which etcdctl authenticates. If etcd has users, the
// certificate must be root's.
type Client struct{ CA, Certificate, Key string }

// environment returns the variables of both scripts.
func (c Client) environment() []string {
	return []string{
		"ETCDCTL_CACERT=" + c.CA, "ETCDCTL_CERT=" + c.Certificate, "ETCDCTL_KEY=" + c.Key,
		"PLEIAD_ENDPOINT=https://127.0.0.1:2379", "PLEIAD_DATA=/var/lib/etcd",
		"PLEIAD_RECORD=/run/pleiad-etcd-space", // in memory, because the disk may be full
	}
}

// Observation measures the databases of all members that answer, and the disk of the local one. Its
// output is coarse, because each change is a write to the store. It fails if the local member is down.
func Observation(c Client) plan.Observation {
	argv := slices.Concat([]string{"env"}, c.environment(), []string{"sh", "-c", membersScript + observeScript})
	return plan.Observation{ID: ObservationID, Argv: argv, IntervalSeconds: 20}
}
