package model

// Benchmark says how much of the CIS benchmark for Kubernetes a node follows. It is empty for the nodes of v0.6.0 and earlier.
type Benchmark string

// How much of the benchmark a node follows.
const (
	// BenchmarkHarmless leaves out what can stop a workload.
	BenchmarkHarmless Benchmark = "harmless"
	BenchmarkFull     Benchmark = "full"
)

// Upgraded returns what a cluster follows after an upgrade, for which its owner may have asked to harden it.
func (b Benchmark) Upgraded(harden bool) Benchmark {
	if harden || b == BenchmarkFull {
		return BenchmarkFull
	}
	return BenchmarkHarmless
}

// Harden gives the new nodes of an upgrade the safeguards that cannot stop a workload, or all.
func Harden(c *Cluster, k ClusterKind, all bool) {
	c.Hardened = c.Hardened || all
	if k.Has(FeatureHardening) {
		c.Benchmark = c.Benchmark.Upgraded(all)
	}
}
