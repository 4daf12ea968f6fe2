package kubernetes

import (
	_ "embed"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A control plane node follows as much of the CIS benchmark as its cluster did when the node was created, so no
// running program is reconfigured. Certificates and the modes of files need no restart, and reach all nodes at once.

//go:embed scripts/protect-files.sh
var protectFilesScript string

// follow adds the flags that the benchmark asks for.
func (c *clusterConfiguration) follow(node *model.VM) {
	if node.Benchmark == "" {
		return
	}

	for _, program := range []*component{&c.APIServer, &c.ControllerManager, &c.Scheduler} {
		program.ExtraArgs = append(program.ExtraArgs, argument{"profiling", "false"})
	}

	api := &c.APIServer
	api.ExtraArgs = append(api.ExtraArgs, argument{"kubelet-certificate-authority", pkiDir + "/ca.crt"})
	if node.Benchmark == model.BenchmarkFull { // a program that reads its token only once is refused after an hour
		api.ExtraArgs = append(api.ExtraArgs, argument{"service-account-extend-token-expiration", "false"})
	}
}

// auditLogLimits returns the flags that limit the audit log to a gigabyte before compression.
func auditLogLimits(node *model.VM) []argument {
	if node.Benchmark == "" {
		return []argument{{"audit-log-maxsize", "50"}, {"audit-log-maxbackup", "20"}}
	}
	return []argument{{"audit-log-maxsize", "100"}, {"audit-log-maxbackup", "10"}, {"audit-log-maxage", "30"}}
}

// protectFilesStep must come after kubeadm has written its files. It is empty for a cluster that does not follow the benchmark.
func protectFilesStep(c *model.Cluster) []plan.Step {
	if c.Benchmark == "" {
		return nil
	}
	return []plan.Step{{ID: "protect-files", Title: "Restrict the access to files", Command: &plan.Command{Argv: shell(protectFilesScript)}}}
}

// awaitsCertificates reports whether a node must not start its API server yet, because that would refuse a running kubelet.
// A node that is silent, or cannot write its certificate, does not hold it up: its kubelet serves no logs anyway.
func awaitsCertificates(c *lifecycle.Cluster, n *node) bool {
	lacksOne := func(other *node) bool {
		result := other.Node.Report.Result(stepKubeletServer)
		return result == nil || result.State != plan.StepDone && result.Error == ""
	}

	running := c.InCharge(c.Control, c.Wanted).Where(func(other *node) bool { return other.Member && other.Health.Responsive() })
	return n.Node.VM.Benchmark != "" && running.Any(lacksOne)
}
